"""Hosts in network namespaces of their own. The test's namespace routes between them, and reaches nothing else."""

import contextlib
import pathlib
import subprocess
from collections.abc import Iterator, Sequence

HUB = "10.77.0.1"  # the test's own address


def address_of(number: int) -> str:
    return f"10.77.{number}.2"


def ip(*commands: str, prefix: Sequence[str] = ()) -> None:
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def start_hub() -> None:
    ip("link set lo up", f"address add {HUB}/32 dev lo")
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


class Host:
    def __init__(self, number: int) -> None:
        self.address = address_of(number)
        # It keeps the namespace while no node runs there, and ends when the test's pipe closes.
        self.keeper = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.keeper.stdout is not None
        self.keeper.stdout.readline()
        self.enter = ["nsenter", "--net", "--target", str(self.keeper.pid)]
        link, gateway = f"host{number}", f"10.77.{number}.1"
        ip(f"link add name {link} type veth peer name eth0 netns {self.keeper.pid}",
           f"address add {gateway}/24 dev {link}", f"link set {link} up")
        ip("link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up",
           f"route add default via {gateway}", prefix=self.enter)


@contextlib.contextmanager
def dropping(senders: Sequence[Host], receivers: Sequence[Host]) -> Iterator[None]:
    """Packets in this direction vanish without an error. Clients still reach all hosts."""
    rules = [f"from {a.address} to {b.address} blackhole" for a in senders for b in receivers]
    ip(*(f"rule add {rule}" for rule in rules))
    try:
        yield
    finally:
        ip(*(f"rule del {rule}" for rule in rules))
