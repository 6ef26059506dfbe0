#!/usr/bin/env python3
"""Runs three servers that speak Raft and HTTP on one port.

    shared_port_test.py SHARED_PORT
"""

import http.client
import pathlib
import socket
import sys
import unittest

from line_servers import NAMES, Case, free_addresses

PROGRAM = str(pathlib.Path(sys.argv.pop(1)).resolve())
CLIENTS_MAX = 64  # kClientsMax of the program


def get(address: str) -> tuple[int, str]:
    connection = http.client.HTTPConnection(address)
    connection.request("GET", "/")
    reply = connection.getresponse()
    return reply.status, reply.read().decode()


def connect(address: str) -> socket.socket:
    host, port = address.split(":")
    return socket.create_connection((host, int(port)))


class SharedPort(Case):
    def setUp(self) -> None:
        super().setUp()
        self.addresses = dict(zip(NAMES, free_addresses(3)))
        self.start(PROGRAM, list(self.addresses.values()), NAMES)
        self.servers["n1"].ask_until(1, str.isdigit)

    def leaders(self) -> list[str]:
        answers = {name: get(self.addresses[name]) for name in self.servers}
        for answer in answers.values():
            self.assertIn(answer, [(200, "leader\n"), (503, "follower\n")])
        return [name for name, answer in answers.items() if answer[0] == 200]

    def test_http_tells_the_leader_and_the_next_one(self) -> None:
        leaders = self.leaders()
        self.assertEqual(len(leaders), 1)
        self.servers.pop(leaders[0]).kill()
        others = list(self.servers)
        self.assertEqual(self.servers[others[0]].ask("1,000"), "1,000 is no whole number")
        self.servers[others[0]].ask_until(1, str.isdigit)
        self.assertIn(self.leaders(), [[name] for name in others])

    def test_clients_that_send_nothing_do_not_keep_others_out(self) -> None:
        address = self.addresses["n1"]
        silent = [connect(address) for _ in range(2 * CLIENTS_MAX)]
        self.assertEqual(silent[0].recv(1), b"")  # the oldest one was closed
        self.assertIn(get(address)[1], ("leader\n", "follower\n"))
        for one in silent:
            one.close()

    def test_an_endless_request_is_cut_off(self) -> None:
        with connect(self.addresses["n1"]) as client:
            with self.assertRaises(ConnectionError):
                while True:
                    client.sendall(b"GET " * 1024)
        self.servers["n1"].ask_until(1, str.isdigit)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
