"""The parts that measure `proa serve`. Each subfolder has one of their programs."""

import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[2] / "tests"
sys.path += [str(TESTS / "program"), str(TESTS / "redis")]  # for servers.py and runtimes.py
