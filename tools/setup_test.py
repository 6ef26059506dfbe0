"""tools/setup asks apt-get for the packages that the release of Debian has."""

import os
import pathlib
import subprocess
import tempfile
import unittest

# As on a system without packages. apt-cache succeeds silently for a name that other packages only mention.
PROGRAMS = {
    "id": "echo 0",
    "g++": 'echo "g++ (Debian 14.2.0-19) ${GCC:-16.1.0}"',
    "cmake": 'echo "cmake version ${CMAKE:-4.10.0}"',
    "python3": '[ -z "$NO_PYTHON" ] && echo "Python 3.15.0"',
    "dpkg-query": "",
    "apt-get": 'echo "$@" >&2',
    "apt-cache": r"""case $2 in
        $UNKNOWN) exit 100 ;;
        $MENTIONED) ;;
        *) printf 'Package: %s\nVersion: 1\n' "$2" ;;
    esac""",
}


def installed(*groups: str, **patterns: str) -> set[str]:
    with tempfile.TemporaryDirectory() as folder:
        for name, script in PROGRAMS.items():
            program = pathlib.Path(folder, name)
            program.write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
            program.chmod(0o755)
            if not os.access(program, os.X_OK):
                raise unittest.SkipTest(f"programs in {folder} cannot run")
        done = subprocess.run([pathlib.Path(__file__).with_name("setup"), *groups], capture_output=True,
                              text=True, check=True,
                              env={"PATH": f"{folder}:{os.environ['PATH']}", **patterns})
    return set(done.stderr.split())


class Setup(unittest.TestCase):
    def test_installs_the_first_choice(self) -> None:
        self.assertEqual(installed() & {"libboost1.81-dev", "libboost-dev"}, {"libboost1.81-dev"})

    def test_installs_only_the_named_groups(self) -> None:
        one_of_each = {"libssl-dev", "libgtest-dev", "clang-format-22", "clang-22", "doxygen"}
        self.assertEqual(installed("build") & one_of_each, {"libssl-dev"})
        self.assertEqual(installed() & one_of_each, one_of_each)

    def test_installs_the_second_choice_if_the_release_lacks_the_first(self) -> None:
        for found in (installed(UNKNOWN="*1.81*"), installed(MENTIONED="*1.81*")):
            self.assertEqual(found - installed(), {"libboost-dev", "libboost-json-dev"})

    def test_leaves_out_an_optional_package_that_the_release_lacks(self) -> None:
        for found in (installed(UNKNOWN="clang-22"), installed(MENTIONED="clang-22")):
            self.assertEqual(found ^ installed(), {"clang-22"})

    def test_names_each_tool_that_is_too_old_and_installs_nothing(self) -> None:
        with self.assertRaises(subprocess.CalledProcessError) as refused:
            installed(GCC="9.5.0", CMAKE="4.3.4", NO_PYTHON="1")
        self.assertEqual(refused.exception.stderr.splitlines()[:-1],
                         ["Proa needs g++ 16 or newer, but PATH has 9.5.0.",
                          "Proa needs cmake 4.4 or newer, but PATH has 4.3.4.",
                          "Proa needs python3 3.15 or newer, but PATH has none."])


if __name__ == "__main__":
    unittest.main()
