"""The parts that measure the library. Each subfolder has one of their programs."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests"))  # for ports.py
