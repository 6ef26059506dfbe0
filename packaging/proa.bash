# Completion of proa for bash. `proa COMMAND --help` lists the commands and flags.
_proa() {
  local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]} word help names
  local command=()
  [[ $previous == -* && $current != -* ]] && return  # the value of a flag, often a file
  for word in "${COMP_WORDS[@]:0:COMP_CWORD}"; do
    [[ $word == -* ]] && break
    command+=("$word")
  done
  help=$("${command[@]}" --help 2>/dev/null)
  [[ $current != -* && $help =~ $'\n  '(FILE|DIR)' ' ]] && return  # bash offers files
  names=$(sed -nE -e '/^Subcommands:/,$ s/^  ([a-z]+) .*/\1/p' -e 's/^  (-h,)?(--[a-z-]+).*/\2/p' <<<"$help")
  mapfile -t COMPREPLY < <(compgen -W "$names" -- "$current")
}
complete -o default -F _proa proa
