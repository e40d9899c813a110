"""A node whose system drive takes no writes, as after fsfreeze."""

import concurrent.futures
import contextlib
import threading
import unittest

import botocore.exceptions
from support.faults import WithPreloadedFaults
from support.files import KIB, QUICK
from support.health import conditions, probe
from support.world import World

from growing import wait_until  # isort: skip

SIZES = (4 * KIB, 100 * KIB, 2000 * KIB)


class FrozenDisk(WithPreloadedFaults):
    def write_until(self, stop: threading.Event, writer: int, done: list[int]) -> None:
        """Requests may fail while the leaders change."""
        s3 = self.world.s3(writer % 2)
        for number in range(100_000):
            if stop.is_set():
                return
            with contextlib.suppress(botocore.exceptions.ClientError):
                s3.put_object(Bucket=self.BUCKET, Key=f"load-{writer}-{number}", Body=bytes(SIZES[writer // 3]))
                done.append(number)

    def test_the_node_is_not_ready_and_the_others_serve(self) -> None:
        self.start(World(3, QUICK, tls=False))
        first, _, third = self.world.nodes
        frozen = self.use_faults(third) / "frozen"
        self.put(*SIZES * 4)
        stop = threading.Event()
        done: list[int] = []
        with concurrent.futures.ThreadPoolExecutor(7) as pool:
            try:
                writers = [pool.submit(self.write_until, stop, writer, done) for writer in range(7)]
                wait_until("entries are being applied", lambda: len(done) > 100)
                frozen.write_text(third.data)
                self.addCleanup(frozen.unlink, missing_ok=True)
                self.await_probe(third, "/health/ready", 503, "does not respond")
            finally:
                stop.set()
        for writer in writers:
            writer.result()
        self.assertEqual(probe(third, "/health/live")[0], 200)
        self.assertIn(third.data, conditions(first, "doctor")["disk_hangs"]["cause"])
        for node in (0, 1):
            self.s3 = self.world.s3(node, retries=1)
            self.put(*SIZES * 8)
            self.read_all(node)
        self.read_all(2)
        frozen.unlink()
        self.await_healthy(first)
        self.read_all(2)
        self.done()


if __name__ == "__main__":
    unittest.main()
