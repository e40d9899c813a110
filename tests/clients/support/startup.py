"""Starts the server by itself, to see how it refuses."""

import subprocess
import unittest
from typing import Any

from support.world import World, cluster


class Refusals(unittest.TestCase):
    NODES = 1

    def setUp(self) -> None:
        self.world = World(self.NODES)
        self.addCleanup(self.world.close)
        self.node = self.world.nodes[-1]
        for node in self.world.nodes:
            node.write_config()

    def refuses(self, node: cluster.Node, code: int, *parts: str | tuple[str, ...], timeout: float = 30,
                **options: Any) -> str:
        """The node, started by hand, ends with an error that names each of `parts` (or one of a tuple): returns it."""
        try:
            done = subprocess.run(node.command(), capture_output=True, text=True, timeout=timeout, check=False,
                                  **options)
        except subprocess.TimeoutExpired as error:
            self.fail(f"it went on running; so far it said: {error.stderr!r}")
        self.assertEqual(done.returncode, code, done.stderr)
        reason = done.stderr.splitlines()[-1]
        self.assertRegex(reason, "^drumlin: ")
        for part in parts:
            choices = part if isinstance(part, tuple) else (part,)
            self.assertTrue(any(choice in reason for choice in choices), f"{choices} not in: {reason}")
        return reason

    def edit(self, node: cluster.Node, old: str, new: str) -> None:
        with open(node.config, encoding="utf-8") as f:
            text = f.read()
        self.assertIn(old, text)
        with open(node.config, "w", encoding="utf-8") as f:
            f.write(text.replace(old, new))

    def refuses_edited(self, old: str, new: str, code: int, *parts: str | tuple[str, ...]) -> None:
        """With the one change; the configuration is as before afterwards."""
        with self.subTest(new):
            self.edit(self.node, old, new)
            self.refuses(self.node, code, *parts)
            self.node.write_config()

    def put(self, key: str, node: int = 0) -> None:
        self.world.s3(node).put_object(Bucket="kept", Key=key, Body=key.encode())

    def kept(self, *keys: str, node: int = 0) -> None:
        for key in keys:
            self.assertEqual(self.world.s3(node).get_object(Bucket="kept", Key=key)["Body"].read(), key.encode())
