"""Lines between servers on loopback that can be cut."""

import contextlib
import socket
import threading


class Relay:
    """Passes the connections to `port` on to `target`.

    While `is_cut`, the bytes of those that come from `source` are lost. Such a connection is silent until
    one end closes it, or until `connect_again`.
    """

    def __init__(self, port: int, target: int, source: str = "127.0.0.1") -> None:
        self.target, self.source = target, source
        self.is_cut = False
        self._silent: list[socket.socket] = []
        self._listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self._accept, daemon=True).start()

    def connect_again(self) -> None:
        self.is_cut = False
        while self._silent:
            end_connection(self._silent.pop())

    def close(self) -> None:
        end_connection(self._listener)
        self._listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):  # the relay is closed
            while True:
                caller, (host, _) = self._listener.accept()
                threading.Thread(target=self._serve, args=(caller, host == self.source), daemon=True).start()

    def _serve(self, caller: socket.socket, can_be_cut: bool) -> None:
        with (caller, contextlib.suppress(ConnectionError),  # the target does not run
              socket.create_connection(("127.0.0.1", self.target)) as called):
            replies = threading.Thread(target=self._copy, args=(called, caller, can_be_cut), daemon=True)
            replies.start()
            self._copy(caller, called, can_be_cut)
            replies.join()

    def _copy(self, sender: socket.socket, receiver: socket.socket, can_be_cut: bool) -> None:
        has_gap = False
        with contextlib.suppress(OSError):  # one end has gone
            receiver.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := sender.recv(1 << 16):
                if can_be_cut and self.is_cut and not has_gap:
                    has_gap = True
                    self._silent.append(sender)
                if not has_gap:
                    receiver.sendall(data)
        end_connection(receiver)


def end_connection(end: socket.socket) -> None:
    with contextlib.suppress(OSError):  # it has ended already
        end.shutdown(socket.SHUT_RDWR)
