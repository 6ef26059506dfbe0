"""Gives the code of a program the same addresses in each of its processes.

Servers that share a core are slower at random addresses, probably because a processor predicts branches by
their addresses. The servers of the bare write path are forked, and a Go program has fixed addresses. So only
Proa would have that cost.
"""

import functools
import subprocess
import sys
from collections.abc import Sequence

WITHOUT_RANDOM_ADDRESSES = ("setarch", "--addr-no-randomize")  # also holds for child processes


@functools.cache
def can_be_equal() -> bool:
    """A container may forbid it."""
    try:
        subprocess.run([*WITHOUT_RANDOM_ADDRESSES, "true"], check=True, capture_output=True, text=True)
    except (OSError, subprocess.CalledProcessError) as error:
        why = error.stderr.strip() if isinstance(error, subprocess.CalledProcessError) else error
        print(f"The servers of Proa run at random addresses, which can lower their rates: {why}. "
              "Install setarch, or run the benchmark outside a container.", file=sys.stderr)
        return False
    return True


def equal(command: Sequence[str]) -> list[str]:
    return [*WITHOUT_RANDOM_ADDRESSES, *command] if can_be_equal() else list(command)
