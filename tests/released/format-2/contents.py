#!/usr/bin/env python3
"""contents.py HOST PORT compares a running server with contents.json.

That has each key's value, by its SHA-256, and its deadline. Exit status 0 if every key is right and
there are no others."""
import hashlib
import json
import socket
import sys
from pathlib import Path


def main() -> int:
    connection = socket.create_connection((sys.argv[1], int(sys.argv[2])), 10)
    replies = connection.makefile("rb")

    def ask(*words: bytes) -> bytes:
        connection.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words))
        line = replies.readline()
        if line[:1] != b"$" or line == b"$-1\r\n":
            return line[1:-2]
        return replies.read(int(line[1:]) + 2)[:-2]

    def found(key: bytes) -> list[str]:
        return [hashlib.sha256(ask(b"GET", key)).hexdigest()[:16], ask(b"PEXPIRETIME", key).decode()]

    keys = json.loads(Path(__file__).with_name("contents.json").read_text())
    wrong = [key for key, expected in keys.items() if found(key.encode()) != expected]
    size = int(ask(b"DBSIZE"))
    print(f"{len(keys) - len(wrong)} of {len(keys)} keys right, {size} keys there; first wrong: {wrong[:3]}")
    return 0 if not wrong and size == len(keys) else 1


if __name__ == "__main__":
    sys.exit(main())
