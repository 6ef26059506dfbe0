"""tools/setup asks apt-get for the packages that the release of Debian has."""

from __future__ import annotations

import os
import pathlib
import subprocess
import tempfile
import unittest

# As on a system without packages. apt-cache succeeds silently for a name that other packages only mention.
PROGRAMS = {
    "id": "echo 0",
    "dpkg-query": "",
    "apt-get": 'echo "$@" >&2',
    "apt-cache": r"""case $2 in
        $UNKNOWN) exit 100 ;;
        $MENTIONED) ;;
        *) printf 'Package: %s\nVersion: 1\n' "$2" ;;
    esac""",
}


def installed(**patterns: str) -> set[str]:
    with tempfile.TemporaryDirectory() as folder:
        for name, script in PROGRAMS.items():
            program = pathlib.Path(folder, name)
            program.write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
            program.chmod(0o755)
            if not os.access(program, os.X_OK):
                raise unittest.SkipTest(f"programs in {folder} cannot run")
        done = subprocess.run([pathlib.Path(__file__).with_name("setup")], capture_output=True, text=True,
                              check=True, env={"PATH": f"{folder}:{os.environ['PATH']}", **patterns})
    return set(done.stderr.split())


class Setup(unittest.TestCase):
    def test_installs_the_first_choice(self) -> None:
        self.assertEqual(installed() & {"libboost1.81-dev", "libboost-dev"}, {"libboost1.81-dev"})

    def test_installs_the_second_choice_if_the_release_lacks_the_first(self) -> None:
        for found in (installed(UNKNOWN="*1.81*"), installed(MENTIONED="*1.81*")):
            self.assertEqual(found - installed(), {"libboost-dev", "libboost-json-dev"})

    def test_leaves_out_an_optional_package_that_the_release_lacks(self) -> None:
        for found in (installed(UNKNOWN="clang-14"), installed(MENTIONED="clang-14")):
            self.assertEqual(found ^ installed(), {"clang-14"})


if __name__ == "__main__":
    unittest.main()
