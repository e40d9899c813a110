"""Disks that have forgotten: copies put back, and copies in use elsewhere. The others refuse them and go on."""

import os
import shutil
import signal
import time
import unittest

from support import startup

import cluster

# How far a disk is its node says every 2 s.
SAID_S = 3


class Disks(startup.Refusals):
    NODES = 3

    def setUp(self):
        super().setUp()
        self.world.cluster.start()
        self.world.s3().create_bucket(Bucket="kept")
        self.put("before")
        self.copy = self.node.data + ".copy"

    def stop(self):
        self.node.signal(signal.SIGTERM)
        self.assertTrue(self.node.wait_dead(20))

    def start(self):
        self.node.start()
        self.world.cluster.wait_ready()

    def copy_while_it_runs(self, go_on=True):
        """As one moment of the disk: a power cut at that time would have left no less."""
        self.node.signal(signal.SIGSTOP)
        shutil.copytree(self.node.data, self.copy)
        if go_on:
            self.node.signal(signal.SIGCONT)

    def write(self, name):
        for i in range(20):
            self.put(f"{name}-{i}")

    def put_copy_back(self):
        os.rename(self.node.data, self.node.data + ".newest")
        os.rename(self.copy, self.node.data)

    def others_go_on(self):
        for node in (0, 1):
            self.put(f"beside-{node}", node)
            self.kept("before", f"beside-{node}", node=node)

    def is_refused_until_the_newest_is_back(self, *parts):
        for _ in range(2):
            self.refuses(self.node, 1, "refuses this node", "node 3", "newest data directory", *parts)
            self.others_go_on()
        shutil.rmtree(self.node.data)
        os.rename(self.node.data + ".newest", self.node.data)
        self.start()
        self.kept("before", "beside-0", "beside-1", node=2)

    def test_a_copy_from_before_its_last_start(self):
        self.stop()
        shutil.copytree(self.node.data, self.copy)
        self.start()
        self.stop()
        self.put_copy_back()
        self.is_refused_until_the_newest_is_back(("by another process", "later start"), "put back")

    def test_a_copy_from_before_its_last_starts(self):
        self.stop()
        shutil.copytree(self.node.data, self.copy)
        for _ in range(3):
            self.start()
            self.stop()
        self.put_copy_back()
        self.is_refused_until_the_newest_is_back("later start", "old copy")

    def test_a_copy_from_its_last_life(self):
        self.copy_while_it_runs()
        self.write("forgotten")
        time.sleep(SAID_S)
        self.node.kill()
        self.put_copy_back()
        self.is_refused_until_the_newest_is_back("has seen the disk of node 3 further", "put back")

    def second(self):
        """A node on the copy, with other ports, as if on another machine."""
        second = cluster.Node(self.world.cluster, 3)
        second.config += ".second"
        shutil.copy(self.node.config, second.config)
        second.data = self.copy
        self.edit(second, f'data = "{self.node.data}"', f'data = "{second.data}"')
        for name in ("s3", "api", "peer"):
            self.edit(second, f"{name} = {getattr(self.node, name + '_port')}\n",
                      f"{name} = {getattr(self.node, name + '_port') + 5}\n")
        return second

    def test_a_second_process_on_an_older_copy(self):
        self.copy_while_it_runs()
        self.write("since")
        time.sleep(SAID_S)
        self.refuses(self.second(), 1, "refuses this node", "has seen the disk of node 3 further")
        self.assertIsNotNone(self.node.pid())
        self.put("with-the-true-one", 2)
        self.kept("before", "with-the-true-one", node=2)
        self.others_go_on()

    def test_a_second_process_on_a_copy_that_is_as_far(self):
        """It is as good as the first one, which is refused from then on: one of them at a time."""
        time.sleep(SAID_S)
        self.copy_while_it_runs(go_on=False)
        second = self.second()
        second.log += ".second"
        second.pid_file += ".second"
        second.start()
        self.addCleanup(second.kill)
        while "recorded a peer's start" not in self.world.nodes[0].log_tail(20):  # of the second
            self.assertIsNotNone(second.pid())
            time.sleep(0.05)
        self.node.signal(signal.SIGCONT)  # earlier it could come further than its copy
        self.assertTrue(self.node.wait_dead(30))
        self.assertEqual(self.node.child.wait(), 1)
        self.assertRegex(self.node.log_tail(1), "drumlin: .*refuses this node.* has seen a later start of node 3")
        self.others_go_on()
        self.refuses(self.node, 1, "is outdated", "refuses this node", "a later start of node 3")
        self.assertIsNotNone(second.pid())
        self.others_go_on()


if __name__ == "__main__":
    unittest.main()
