"""What a node says and does when its host misbehaves: a full pipe, no inodes, a read-only or foreign drive."""

import os
import pathlib
import resource
import subprocess
import threading

from support.drives import SIZES, NodeWithDrives, WithDrives
from support.files import QUICK, SMALL_CHUNKS, body_files, metric
from support.health import conditions, probe
from support.small_disks import WithSmallDisks, main, mount
from support.world import World, cluster

from growing import admin, wait_until  # isort: skip


class Accidents(WithDrives, WithSmallDisks):
    def test_a_log_that_nobody_reads_is_dropped_and_counted(self) -> None:
        self.start(World(1, QUICK | {"log.level": "debug", "log.lines_per_s": "0"}))
        node = self.world.nodes[0]
        self.stop(node)
        child = self.enterContext(subprocess.Popen(node.command(), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                                   preexec_fn=cluster.end_with_parent))  # noqa: PLW1509
        self.addCleanup(child.kill)
        node.child = child
        self.world.cluster.wait_ready()
        for _ in range(1500):  # each line has the key
            self.s3.put_object(Bucket=self.BUCKET, Key="k" * 1000, Body=b"")
        self.assertEqual(probe(node, "/health/live")[0], 200)
        wait_until("lines are counted", lambda: metric(self.world, "drumlin_log_lines_dropped_total") > 0)
        lines: list[bytes] = []
        reader = threading.Thread(target=lambda: lines.extend(child.stderr or ()))
        reader.start()
        wait_until("the log says so", lambda: any(b"lines were dropped" in line for line in lines))
        self.stop(node)
        reader.join()
        self.done()

    def test_a_node_outlasts_a_brief_lack_of_descriptors(self) -> None:
        self.start(World(1, QUICK | {"storage.wal_segment_bytes": str(1 << 20)}))
        (node,) = self.world.nodes
        self.put(1)  # the client keeps this connection
        limits = resource.prlimit(node.pid(), resource.RLIMIT_NOFILE)
        resource.prlimit(node.pid(), resource.RLIMIT_NOFILE, (3, limits[1]))
        end = threading.Timer(3, resource.prlimit, (node.pid(), resource.RLIMIT_NOFILE, limits))
        end.start()
        self.addCleanup(end.join)
        self.put(*[500_000] * 20)  # the log needs several new files
        self.read_all()
        self.done()

    def test_a_lack_of_inodes_is_named(self) -> None:
        (node,) = self.start_on(2048)
        subprocess.run(["mount", "-o", "remount,nr_inodes=1000", node.data], check=True)
        others = pathlib.Path(node.data, "others")
        others.mkdir()
        for number in range(os.statvfs(node.data).f_favail - 20):
            (others / str(number)).touch()
        wait_until("the disk counts as full", lambda: "disk_full" in conditions(node))
        self.assertIn("inodes", conditions(node)["disk_full"]["cause"])
        self.done()

    def test_a_single_node_serves_the_bodies_of_a_read_only_drive(self) -> None:
        world = World(1, QUICK | SMALL_CHUNKS)
        node = NodeWithDrives(world.cluster, 1, 2)
        world.nodes[:] = [node]
        failing, other = node.drives
        mount(failing, 8192)
        self.start(world)
        self.put(*SIZES)
        self.assertTrue(body_files(failing))
        subprocess.run(["mount", "-o", "remount,ro", failing], check=True)
        self.put(*SIZES)
        self.await_states("active", "failed")
        self.read_all()
        self.stop(node)
        self.start_again(node)
        self.read_all()
        self.assertIn("cannot be written", admin(node, "drive", "add", failing, check=False).stderr)
        wait_until("the bodies are copied", lambda: len(body_files(other)) == len(self.objects))
        wait_until("the drive can be unmounted",
                   lambda: subprocess.run(["umount", failing], check=False, capture_output=True).returncode == 0)
        admin(node, "drive", "remove", failing)
        self.read_all()
        self.done()

    def test_the_drive_of_another_node_is_named(self) -> None:
        self.start_nodes(3, 1)
        first, second = self.nodes[:2]
        self.stop(first, second)
        os.rename(first.drives[0], first.drives[0] + "-away")
        os.rename(second.drives[0], first.drives[0])
        self.start_again(first)
        self.assertIn("belongs to another data directory, of node 2", admin(first, "drive", "list", check=False).stdout)
        self.done()


if __name__ == "__main__":
    main()
