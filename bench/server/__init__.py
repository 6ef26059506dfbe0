"""The parts that measure `proa serve`. Each subfolder has one of their programs."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "program"))  # for servers.py
