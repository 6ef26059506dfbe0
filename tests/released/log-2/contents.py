#!/usr/bin/env python3
"""What one-server.tar.xz holds: the requests that wrote it and the replies that it must give.

    contents.py write PORT    fills an empty server; end it with SIGKILL, so that the log stays as it is
    contents.py check PORT    compares a running server
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "program"))
from servers import Client  # noqa: E402

# One pipeline, so that batches have many entries. Their indexes grow from one byte to three, their
# commands have both kinds of string, and every hundredth is too large for a short entry.
VALUES = {f"k{number}": "v" * (3000 if number % 100 == 99 else number % 100) for number in range(600)}


def main() -> int:
    mode, port = sys.argv[1:]
    client = Client(int(port))
    if mode == "write":
        client.pipeline([("SET", key, value) for key, value in VALUES.items()])
        return 0
    wrong = [key for key, value in VALUES.items() if client("GET", key) != value]
    print(f"{len(VALUES) - len(wrong)} of {len(VALUES)} values right; wrong: {wrong}")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
