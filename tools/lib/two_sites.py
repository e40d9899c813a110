"""Two clusters on this machine, with a link between them that delays, counts and breaks. For tests and benchmarks."""

from __future__ import annotations

import base64
import contextlib
import json
import queue
import socket
import subprocess
import threading
import time
import urllib.request
from typing import Any, Self

HOST = "127.0.0.1"
PIECE_BYTES = 1 << 20
QUEUED_PIECES = 64


class Link:
    """A TCP proxy before each of these ports. It knows only bytes, so TLS passes through."""

    def __init__(self, ports: list[int], one_way_s: float) -> None:
        self.one_way_s = one_way_s
        self.bytes = 0  # in both directions
        self.broken = False
        self.lock = threading.Lock()
        self.connections: set[socket.socket] = set()
        self.listeners = {port: socket.create_server((HOST, 0), backlog=256) for port in ports}
        for port, listener in self.listeners.items():
            threading.Thread(target=self.accept, args=(listener, port), daemon=True).start()

    def port_for(self, port: int) -> int:
        return int(self.listeners[port].getsockname()[1])

    def cut(self) -> None:
        """Ends all connections, and each new one until mend()."""
        with self.lock:
            self.broken = True
            for connection in self.connections:
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)

    def mend(self) -> None:
        self.broken = False

    def close(self) -> None:
        self.cut()
        for listener in self.listeners.values():
            listener.shutdown(socket.SHUT_RDWR)  # close() alone would not end accept()
            listener.close()

    def accept(self, listener: socket.socket, port: int) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(listener.accept()[0], port), daemon=True).start()

    def serve(self, client: socket.socket, port: int) -> None:
        with client, contextlib.suppress(OSError), socket.create_connection((HOST, port)) as server:
            with self.lock:
                if self.broken:
                    return
                self.connections |= {client, server}
            back = threading.Thread(target=self.pump, args=(server, client), daemon=True)
            back.start()
            self.pump(client, server)
            back.join()
            with self.lock:
                self.connections -= {client, server}

    def pump(self, source: socket.socket, sink: socket.socket) -> None:
        pieces: queue.Queue[tuple[float, bytes]] = queue.Queue(QUEUED_PIECES)
        deliverer = threading.Thread(target=self.deliver, args=(pieces, sink), daemon=True)
        deliverer.start()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(PIECE_BYTES):
                with self.lock:
                    self.bytes += len(data)
                pieces.put((time.monotonic() + self.one_way_s, data))
        pieces.put((0, b""))
        deliverer.join()

    @staticmethod
    def deliver(pieces: queue.Queue[tuple[float, bytes]], sink: socket.socket) -> None:
        while (piece := pieces.get())[1]:
            time.sleep(max(0.0, piece[0] - time.monotonic()))
            with contextlib.suppress(OSError):
                sink.sendall(piece[1])
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


def share_keys(first: Any, second: Any) -> None:
    """Before the two clusters of cluster.py start: both get the first's root keys, and trust each other."""
    second.keys.update(access_key=first.keys["access_key"], secret_key=first.keys["secret_key"])
    if first.ca:
        first.settings["site.ca_file"], second.settings["site.ca_file"] = second.ca, first.ca


def command(cluster: Any, *arguments: str) -> subprocess.CompletedProcess[str]:
    """`drumlin admin site ...` at a node that runs."""
    node = next(each for each in cluster.nodes if each.pid() is not None)
    return subprocess.run([cluster.binary, "admin", "site", *arguments, "--config", node.config],
                          capture_output=True, text=True, timeout=300, check=False)


def status(cluster: Any, node: int = 0) -> dict[str, Any]:
    """Raises OSError if the node cannot tell."""
    key = base64.b64encode("{access_key}:{secret_key}".format(**cluster.keys).encode()).decode()
    request = urllib.request.Request(cluster.nodes[node].api + "/v1/site", headers={"Authorization": "Basic " + key})
    with urllib.request.urlopen(request, timeout=30, context=cluster.trust()) as answer:
        return dict(json.load(answer))


class Sites:
    """The link of two clusters of cluster.py, which are `round_trip_s` apart."""

    def __init__(self, first: Any, second: Any, round_trip_s: float = 0.05) -> None:
        self.clusters = (first, second)
        self.link = Link([node.api_port for each in self.clusters for node in each.nodes], round_trip_s / 2)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *unused: object) -> None:
        self.link.close()

    def urls(self, cluster: Any) -> list[str]:
        return [f"{cluster.scheme}://{HOST}:{self.link.port_for(node.api_port)}" for node in cluster.nodes]

    def follow(self, standby: Any, *flags: str) -> subprocess.CompletedProcess[str]:
        (primary,) = (each for each in self.clusters if each is not standby)
        return command(standby, "follow", *self.urls(primary), "--own-url", ",".join(self.urls(standby)), *flags)
