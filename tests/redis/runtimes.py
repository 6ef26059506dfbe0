"""The commands that run the programs of the folder `programs`.

Their libraries come from the registries of their languages, into BUILD/redis-programs.
"""

import fcntl
import hashlib
import pathlib
import shutil
import subprocess
import sys
import unittest
from collections.abc import Callable

SOURCES = pathlib.Path(__file__).resolve().parent / "programs"
INSTALL_S = 600  # limit for fetching or compiling the libraries of one language

Command = list[str | pathlib.Path]


class Missing(unittest.SkipTest):
    """A runtime is not installed, or its registry does not answer. A test is then skipped."""


def run(folder: pathlib.Path, *command: str | pathlib.Path) -> None:
    subprocess.run(command, cwd=folder, check=True, timeout=INSTALL_S, stdout=subprocess.PIPE,
                   stderr=subprocess.STDOUT)


def runtime(program: str) -> str:
    found = shutil.which(program) or shutil.which(program, path="/usr/local/go/bin")
    if found is None:
        raise Missing(f"{program} is not installed")
    return found


class Runtimes:
    """Each method raises Missing if it cannot give a command."""

    def __init__(self, build: pathlib.Path) -> None:
        self.folder = build.resolve() / "redis-programs"

    def installed(self, language: str, needed: str, install: Callable[[pathlib.Path], None]) -> pathlib.Path:
        """The folder with the libraries that the file `needed` names; install(folder) fills it."""
        text = (SOURCES / needed).read_bytes()
        folder = self.folder / f"{language}-{hashlib.sha256(text).hexdigest()[:12]}"
        self.folder.mkdir(parents=True, exist_ok=True)
        with folder.with_suffix(".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if (folder / "complete").exists():
                return folder
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            shutil.copy(SOURCES / needed, folder)
            try:
                install(folder)
            except (OSError, subprocess.SubprocessError) as error:
                output = getattr(error, "output", None) or b""
                raise Missing(f"no libraries for {language}: {error} "
                              f"{output.decode(errors='replace')[-300:]}") from error
            (folder / "complete").touch()
        return folder

    def python(self, script: str, needed: str = "requirements.txt") -> Command:
        def install(folder: pathlib.Path) -> None:
            run(folder, sys.executable, "-m", "venv", "venv")
            run(folder, "venv/bin/pip", "install", "--quiet", "--requirement", needed)
        return [self.installed("python", needed, install) / "venv/bin/python", SOURCES / script]

    def node(self, script: str | pathlib.Path) -> Command:
        node, npm = runtime("node"), runtime("npm")
        folder = self.installed("node", "package.json", lambda folder: run(
            folder, npm, "install", "--no-audit", "--no-fund", "--no-package-lock"))
        return [node, shutil.copy(SOURCES / script, folder)]  # node looks for libraries beside the script

    def go(self, name: str) -> Command:
        """Builds go/NAME.go. Each file there is a program of its own."""
        go = runtime("go")
        folder = self.installed("go", "go/go.mod", lambda _: run(SOURCES / "go", go, "mod", "download"))
        unoptimised = "-gcflags=github.com/redis/go-redis/v9=-N -l"  # its optimisation takes a minute
        subprocess.run([go, "build", unoptimised, "-o", folder / name, f"{name}.go"], cwd=SOURCES / "go",
                       check=True, timeout=INSTALL_S)
        return [folder / name]

    def java(self, script: str) -> Command:
        java, maven = runtime("java"), runtime("mvn")
        folder = self.installed("java", "pom.xml", lambda folder: run(
            folder, maven, "--quiet", "--batch-mode", "enforcer:enforce", "dependency:copy-dependencies",
            "-DoutputDirectory=libraries"))
        # The second compiler of the JVM would take more processor time than these short runs gain.
        return [java, "-XX:TieredStopAtLevel=1", "-cp", f"{folder}/libraries/*", SOURCES / script]

    def ruby(self, script: str, gem: str) -> Command:
        """The gem comes with a package of Debian, which tools/setup installs."""
        ruby = runtime("ruby")
        try:
            run(SOURCES, ruby, "-e", f"gem '{gem}'")
        except subprocess.CalledProcessError as error:
            raise Missing(f"the gem {gem} is not installed") from error
        return [ruby, SOURCES / script]
