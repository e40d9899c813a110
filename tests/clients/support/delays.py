"""Nodes that reach each other through proxies on loopback, which can delay what one node sends to another."""

import os
import pathlib
import queue
import socket
import threading
import time
import typing

from support.proxy import RoundRobin
from support.world import World, cluster


def has_port(pid: int | None, port: int) -> bool:
    """Whether the process has a TCP socket with this local port."""
    sockets = {f"socket:[{fields[9]}]"
               for fields in map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])
               if int(fields[1].partition(":")[2], 16) == port}
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").glob("*"):
        try:
            if os.readlink(descriptor) in sockets:
                return True
        except FileNotFoundError:
            pass
    return False


class DelayingProxy(RoundRobin):
    """Stands before a node's peer port. Delays the requests of the process `sender`, but not their answers."""

    def __init__(self, port: int) -> None:
        self.sender: int | None = None
        self.delay = 0.0
        super().__init__([port])

    def pump(self, source: socket.socket, sink: socket.socket, both: threading.Barrier) -> None:
        pieces: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()
        threading.Thread(target=self.deliver, args=(pieces, sink, both), daemon=True).start()
        delayed: dict[int | None, bool] = {None: False}
        try:
            inbound, port = source.getsockname()[1] == self.port, source.getpeername()[1]
            while data := source.recv(65536):
                sender = self.sender
                if sender not in delayed:
                    delayed[sender] = inbound and has_port(sender, port)
                pieces.put((time.monotonic() + (self.delay if delayed[sender] else 0), data))
        except OSError:
            pass
        pieces.put((0, b""))

    @staticmethod
    def deliver(pieces: queue.SimpleQueue[tuple[float, bytes]], sink: socket.socket, both: threading.Barrier) -> None:
        try:
            while (piece := pieces.get())[1]:
                time.sleep(max(0.0, piece[0] - time.monotonic()))
                sink.sendall(piece[1])
            sink.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass
        both.wait()


class NarrowProxy(DelayingProxy):
    """As a link with a wrong MTU: a connection of the process `sender`, or any if `all_senders` is set, stops for good
    at its first large packet."""

    all_senders = False

    def pump(self, source: socket.socket, sink: socket.socket, both: threading.Barrier) -> None:
        stopped = False
        try:
            port = source.getpeername()[1]
            while data := source.recv(65536):
                if len(data) > 1400 and not stopped:
                    stopped = self.all_senders or (self.sender is not None and has_port(self.sender, port))
                if not stopped:
                    sink.sendall(data)
            sink.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass
        both.wait()


class DelayedWorld(World):
    """Three nodes, whose leaders stay where they are."""

    def __init__(self, proxy: type[DelayingProxy] = DelayingProxy, tls: bool | None = None) -> None:
        super().__init__(3, {"cluster.shards": "8", "timers.leader_balance_ms": "0"}, tls)
        self.proxies = [proxy(node.peer_port) for node in self.nodes]

    def __enter__(self) -> typing.Self:
        try:
            for node in self.nodes:
                node.write_config()
                config = pathlib.Path(node.config)
                text = config.read_text()
                for each, proxy in zip(self.nodes, self.proxies, strict=True):
                    text = text.replace(f'"{cluster.HOST}:{each.peer_port}"', f'"{cluster.HOST}:{proxy.port}"')
                config.write_text(text)
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def start(self) -> None:
        for node in self.nodes:
            node.start()
        self.cluster.wait_ready()

    def close(self) -> None:
        try:
            super().close()
        finally:
            for proxy in self.proxies:
                proxy.close()

    def delay(self, sender: int, receiver: int, seconds: float) -> None:
        """Nodes count from 0. It ends with the sender's process."""
        self.proxies[receiver].delay = seconds
        self.proxies[receiver].sender = self.nodes[sender].pid()
