"""kill -9 of nodes while clients write: nothing acknowledged is lost, and writing goes on.

Times until writes succeed again are printed, not held to a limit: this runs on busy machines. A test
fails when they do not succeed within PATIENCE_S.
"""

import signal
import time
import unittest


from support.writers import Written


class Failover(Written):
    def test_each_node_is_killed_in_turn(self):
        for node in self.world.nodes:
            self.let_them_write(1.0)
            for writer in self.writers:
                writer.targets = [n.id - 1 for n in self.world.nodes if n is not node]
            killed = time.monotonic()
            node.kill()
            gaps = [writer.wait_for_write_after(killed) for writer in self.writers]
            self.let_them_write(0.5)
            slowest = self.longest_pause_after(killed)
            print(f"node {node.id} killed: first write after {min(gaps):.2f} s, of every writer after "
                  f"{max(gaps):.2f} s, longest pause of a writer {slowest:.2f} s", flush=True)
            self.restart([node])
            for writer in self.writers:
                writer.targets = [0, 1, 2]
        self.verify()

    def longest_pause_after(self, instant):
        """A writer meets shards one after the other: the pause that counts may come late."""
        longest = 0.0
        for writer in self.writers:
            times = [instant] + [at for at, _ in writer.acknowledged if at >= instant]
            longest = max([longest] + [b - a for a, b in zip(times, times[1:])])
        return longest

    def test_all_nodes_are_killed_at_once(self):
        for _ in range(2):
            self.let_them_write(1.0)
            for node in self.world.nodes:
                node.signal(9)
            for node in self.world.nodes:
                self.assertTrue(node.wait_dead(10))
            begin = time.monotonic()
            self.restart(self.world.nodes)
            ready = time.monotonic() - begin
            gaps = [writer.wait_for_write_after(begin) for writer in self.writers]
            print(f"all killed: ready after {ready:.2f} s, every writer writes after {max(gaps):.2f} s", flush=True)
        self.verify()

    def test_without_a_majority_nothing_is_acknowledged(self):
        self.let_them_write(0.5)
        for writer in self.writers:
            writer.targets = [0]
        for node in self.world.nodes[1:]:
            node.kill()
        time.sleep(4.0)  # what was on its way has been answered or given up
        before = [len(writer.acknowledged) for writer in self.writers]
        time.sleep(2.0)
        self.assertEqual([len(writer.acknowledged) for writer in self.writers], before)
        begin = time.monotonic()
        self.restart(self.world.nodes[1:])
        gaps = [writer.wait_for_write_after(begin) for writer in self.writers]
        print(f"majority back: every writer writes after {max(gaps):.2f} s", flush=True)
        self.verify()


class Stop(Written):
    SETTINGS = {"limits.request_timeout_ms": "60000"}  # more than anybody waits here

    def test_all_nodes_are_told_to_stop_at_once(self):
        self.let_them_write(1.0)
        begin = time.monotonic()
        for node in self.world.nodes:
            node.signal(signal.SIGTERM)
        for node in self.world.nodes:
            self.assertTrue(node.wait_dead(30), f"node {node.id} waits for requests to time out")
            self.assertEqual(node.child.returncode, 0)
        print(f"all stopped after {time.monotonic() - begin:.2f} s", flush=True)
        self.restart(self.world.nodes)
        self.verify()


if __name__ == "__main__":
    unittest.main()
