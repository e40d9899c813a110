"""A TCP relay on loopback that behaves like the link to a distant server."""

import contextlib
import queue
import socket
import threading
import time
import typing

PIECE_BYTES = 16 << 10


class DistantLink:
    """All connections share the rate towards the client. With `tunnels` it is a proxy, which expects CONNECT."""

    def __init__(self, port: int, tunnels: bool = False) -> None:
        self.target, self.tunnels = port, tunnels
        self.bits_per_second = 0  # no limit
        self.delay = 0.0  # in each direction
        self.cut_after = 0  # bytes of a connection; 0: never
        self.received = 0  # from the server
        self.connects: list[str] = []
        self.generation = 0
        self.free_at = 0.0
        self.lock = threading.Lock()
        self.sockets: list[socket.socket] = []
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=128)
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"

    def __enter__(self) -> typing.Self:
        threading.Thread(target=self.accept, daemon=True).start()
        return self

    def __exit__(self, *unused: object) -> None:
        for each in [self.listener, *self.sockets]:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            each.close()

    def forget_connections(self) -> None:
        """As a firewall does: their packets are dropped, and nobody is told."""
        self.generation += 1

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                server = socket.create_connection(("127.0.0.1", self.target))
                self.sockets += [client, server]
                if self.tunnels:
                    self.connects.append(client.recv(4096).decode())
                    client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                for source, sink in ((client, server), (server, client)):
                    sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    on_the_way: queue.Queue[tuple[float, bytes]] = queue.Queue()
                    threading.Thread(target=self.take, args=(source, on_the_way, source is server), daemon=True).start()
                    threading.Thread(target=self.deliver, args=(sink, on_the_way), daemon=True).start()

    def await_turn(self, size: int) -> None:
        with self.lock:
            self.received += size
            if not self.bits_per_second:
                return
            self.free_at = until = max(self.free_at, time.monotonic()) + size * 8 / self.bits_per_second
        time.sleep(max(until - time.monotonic(), 0))

    def take(self, source: socket.socket, on_the_way: queue.Queue[tuple[float, bytes]], from_server: bool) -> None:
        generation, total = self.generation, 0
        with contextlib.suppress(OSError):
            while piece := source.recv(PIECE_BYTES):
                if generation != self.generation:
                    continue
                if from_server:
                    self.await_turn(len(piece))
                    total += len(piece)
                on_the_way.put((time.monotonic() + self.delay, piece))
                if 0 < self.cut_after < total:
                    break
        if generation == self.generation:
            on_the_way.put((0, b""))

    @staticmethod
    def deliver(sink: socket.socket, on_the_way: queue.Queue[tuple[float, bytes]]) -> None:
        with contextlib.suppress(OSError):
            for due, piece in iter(on_the_way.get, (0, b"")):
                time.sleep(max(due - time.monotonic(), 0))
                sink.sendall(piece)
            sink.shutdown(socket.SHUT_RDWR)
