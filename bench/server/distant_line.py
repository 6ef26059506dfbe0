"""Connections on loopback whose bytes arrive late, as those between distant machines do."""

import collections
import contextlib
import multiprocessing
import select
import selectors
import socket
import time
from collections.abc import Iterator, Sequence

SEND_SECONDS_MAX = 60


class Lines:
    """Passes on what each listener's connections send, in both directions. It limits no bandwidth."""

    def __init__(self, targets: dict[socket.socket, int], delay: float) -> None:
        self.targets = targets  # the port for each listener
        self.delay = delay
        self.other_end: dict[socket.socket, socket.socket] = {}  # of those that are still read
        self.selector = selectors.EpollSelector()
        for listener in targets:
            self.selector.register(listener, selectors.EVENT_READ, listener)
        # Time, receiver and bytes. No bytes: the sender has closed the connection.
        self.under_way: collections.deque[tuple[float, socket.socket, bytes]] = collections.deque()

    def run(self) -> None:
        while True:
            # Unlike epoll, select takes a limit of less than a millisecond.
            limit = max(self.under_way[0][0] - time.monotonic(), 0) if self.under_way else None
            select.select([self.selector], [], [], limit)
            for ready in (key.data for key, _ in self.selector.select(0)):
                if ready in self.targets:
                    self.connect(ready.accept()[0], self.targets[ready])
                else:
                    self.receive(ready)
            while self.under_way and self.under_way[0][0] <= time.monotonic():
                _, receiver, data = self.under_way.popleft()
                with contextlib.suppress(ConnectionError):  # the receiver's own read ends the connection
                    self.deliver(receiver, data)

    def connect(self, caller: socket.socket, port: int) -> None:
        try:
            called = socket.create_connection(("127.0.0.1", port))
        except ConnectionRefusedError:  # that server has not started yet
            caller.close()
            return
        for end in (caller, called):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            end.settimeout(SEND_SECONDS_MAX)
            self.selector.register(end, selectors.EVENT_READ, end)
        self.other_end |= {caller: called, called: caller}

    def receive(self, sender: socket.socket) -> None:
        try:
            data = sender.recv(1 << 20)
        except ConnectionError:
            data = b""
        self.under_way.append((time.monotonic() + self.delay, self.other_end[sender], data))
        if not data:
            self.forget(sender)

    def deliver(self, receiver: socket.socket, data: bytes) -> None:
        if data:
            receiver.sendall(data)
        elif receiver in self.other_end:
            self.forget(receiver)

    def forget(self, end: socket.socket) -> None:
        """The socket is closed when no bytes are under way to it any more."""
        self.selector.unregister(end)
        del self.other_end[end]


@contextlib.contextmanager
def distant_ports(ports: Sequence[int], round_trip: float) -> Iterator[list[int]]:
    """For each of `ports`, one that leads to it with that round trip, in seconds."""
    with contextlib.ExitStack() as opened:
        targets = {opened.enter_context(socket.create_server(("127.0.0.1", 0))): port for port in ports}
        lines = multiprocessing.get_context("fork").Process(
            target=lambda: Lines(targets, round_trip / 2).run())
        lines.start()
        opened.callback(lines.join)
        opened.callback(lines.kill)
        yield [listener.getsockname()[1] for listener in targets]
