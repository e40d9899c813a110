"""Keys and values as people use them: `drumlin kv`, curl, odd keys, and S3 clients that see nothing of it."""

import json
import subprocess
import unittest

from support.world import BINARY, WorldTest

ODD_KEYS = ["a b", "100%", "%41", "a/b/", "/", "+", ".", "..", "a/../b", "?x=1&y#z", "ü漢", "~", '"', "a\nb"]


class KvTest(WorldTest):
    NODES = 3

    def kv(self, *arguments: str, stdin: bytes = b"", node: int = 0, fails: int = 0) -> bytes:
        """Standard output of `drumlin kv ...` at a node; standard error if it has to fail."""
        where = ["--config", self.world.nodes[node].config]
        done = subprocess.run([BINARY, "kv", arguments[0], *where, *arguments[1:]], input=stdin, capture_output=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, fails, done.stderr)
        return done.stderr if fails else done.stdout

    def curl(self, *arguments: str) -> bytes:
        keys = self.world.cluster.keys
        ca = ["--cacert", self.world.cluster.ca] if self.world.cluster.ca else []
        return subprocess.run(["curl", "-sS", *ca, "-u", f"{keys['access_key']}:{keys['secret_key']}", *arguments],
                              capture_output=True, timeout=60, check=True).stdout

    def test_the_commands(self) -> None:
        self.kv("create", "settings", "--partitions", "1")
        self.kv("put", "settings", "color", "blue", node=1)
        self.assertEqual(self.kv("get", "settings", "color", node=2), b"blue")
        binary = bytes(range(256))
        self.kv("put", "settings", "users/logo", stdin=binary)
        self.assertEqual(self.kv("get", "settings", "users/logo"), binary)
        self.kv("put", "settings", "config", "--file", self.world.nodes[0].config)
        with open(self.world.nodes[0].config, "rb") as config:
            self.assertEqual(self.kv("get", "settings", "config"), config.read())
        self.kv("put", "settings", "number", "--", "-5")
        self.kv("put", "settings", "users/none", "")
        self.assertEqual(self.kv("list", "settings"), b"color\nconfig\nnumber\nusers/logo\nusers/none\n")
        lines = [json.loads(line) for line in self.kv("list", "settings", "users/", "--values").splitlines()]
        self.assertEqual([each.get("value") for each in lines], [None, ""])
        self.assertRegex(self.kv("namespaces"), rb"(?m)^settings +5 ")
        self.assertEqual(json.loads(self.kv("namespaces", "set", "--json"))["partitions"], 1)

        version = str(json.loads(self.kv("list", "settings", "color", "--json"))["version"])
        self.assertIn(b"answers 412", self.kv("put", "settings", "color", "red", "--if-version", "0", fails=1))
        self.kv("put", "settings", "color", "red", "--if-version", version)
        self.assertIn(b"answers 412", self.kv("delete", "settings", "color", "--if-version", version, fails=1))
        self.kv("put", "settings", "new", "x", "--if-version", "0")
        self.assertIn(b"KEY", self.kv("delete", "settings", "--if-version", "1", fails=2))

        self.assertIn(b"has keys", self.kv("delete", "settings", fails=1))
        self.assertIn(b"the key is empty", self.kv("delete", "settings", "", fails=1))
        self.assertIn(b'no key "none"', self.kv("get", "settings", "none", fails=1))
        self.assertIn(b"create it", self.kv("put", "nothing", "k", "v", fails=1))
        self.assertIn(b'"drumlin kv delete"', self.kv("delet", "settings", fails=2))
        for key in self.kv("list", "settings").decode().splitlines():
            self.kv("delete", "settings", key)
        self.kv("delete", "settings")
        self.assertNotIn(b"settings", self.kv("namespaces"))

    def test_batches_and_transactions(self) -> None:
        self.kv("create", "several")
        create = '{"operations": [{"key": "a", "value": "1", "version": 0}, {"key": "b"}]}'
        self.kv("batch", "several", create)
        self.assertIn(b"1 of 2 operations", self.kv("batch", "several", create, fails=1))
        twice = '{"conditions": [{"key": "a", "absent": true}], "conditions": []}'
        self.assertIn(b"comes twice", self.kv("txn", "several", twice, fails=1))
        stray = '{\n "writes": [],}'
        self.assertIn(b"line 2, column 15", self.kv("txn", "several", stray, fails=1))
        self.assertTrue(json.loads(self.kv("txn", "several", " {} "))["committed"])

    def test_a_key_of_ones_own(self) -> None:
        def admin(*arguments: str) -> bytes:
            command = [BINARY, "admin", *arguments, "--config", self.world.nodes[0].config]
            return subprocess.run(command, input=b"a secret of sixteen\n", capture_output=True,
                                  timeout=60, check=True).stdout

        admin("users", "create", "mover")
        admin("keys", "create", "mover", "--access-key", "MOVER", "--secret-key", "-")
        listed = self.curl("-u", "MOVER:a secret of sixteen", self.world.nodes[0].api + "/v1/kv")
        self.assertEqual(json.loads(listed)["namespaces"], [])

    def test_a_list_of_many_pages(self) -> None:
        self.kv("create", "many")
        url = self.world.nodes[0].api + "/v1/kv/many/{0,1,2,3,4,5,6,7,8,9}[0-9][0-9]"
        for more in ("", "x"):
            self.curl("-X", "PUT", "--data-binary", "v", url + more)
        keys = sorted(f"{i:03}{more}" for i in range(1000) for more in ("", "x"))
        self.assertEqual(self.kv("list", "many").decode().split(), keys)
        lines = self.curl(self.world.nodes[1].api + "/v1/kv/many?format=jsonl&values=true").splitlines()
        self.assertEqual([json.loads(line)["key"] for line in lines[:-1]], keys)
        self.assertEqual(json.loads(lines[-1]), {"complete": True})
        self.assertEqual(json.loads(self.curl(self.world.nodes[2].api + "/v1/kv/many?count=true")), {"count": 2000})

    def test_odd_keys(self) -> None:
        self.kv("create", "odd")
        for key in ODD_KEYS:
            self.kv("put", "odd", key, "of " + key)
        for key in ODD_KEYS:
            self.assertEqual(self.kv("get", "odd", key, node=1).decode(), "of " + key)
        listed = [json.loads(line)["key"] for line in self.kv("list", "odd", "--json").splitlines()]
        self.assertEqual(listed, sorted(ODD_KEYS, key=lambda key: key.encode()))
        space = self.world.nodes[0].api + "/v1/kv/odd/"
        self.assertEqual(self.curl(space + "a%20b"), b"of a b")
        self.assertEqual(self.curl("--path-as-is", space + "a/../b"), b"of a/../b")

    def test_no_argument_is_dropped(self) -> None:
        self.kv("create", "arguments")
        self.kv("put", "arguments", "k", "kept")
        self.kv("put", "arguments", "k", "lost", "--if-version", "", fails=2)
        self.kv("delete", "arguments", "k", "--if-version", "", fails=2)
        self.kv("put", "arguments", "k", "--file", "", fails=2)
        self.kv("put", "arguments", "k", "++", fails=2)
        self.assertEqual(self.kv("get", "arguments", "k"), b"kept")
        self.kv("put", "arguments", "--", "++", "++")
        self.assertEqual(self.kv("get", "arguments", "--", "++"), b"++")
        self.assertEqual(self.kv("delete", "arguments", "--prefix", "++"), b"1\n")

    def test_output_that_is_lost_is_an_error(self) -> None:
        self.kv("create", "output")
        self.kv("put", "output", "k", stdin=bytes(100_000))
        for words in (["get", "output", "k"], ["list", "output"], ["watch", "output", "--json"]):
            with open("/dev/full", "wb") as full:
                done = subprocess.run([BINARY, "kv", *words, "--config", self.world.nodes[0].config], stdout=full,
                                      stderr=subprocess.PIPE, timeout=60, check=False)
            self.assertEqual(done.returncode, 1, words)
            self.assertIn(b"the output is incomplete", done.stderr)

    def test_s3_clients_see_nothing(self) -> None:
        self.kv("create", "hidden")
        bucket = self.bucket()
        self.assertNotIn("hidden", str(self.s3.list_buckets()["Buckets"]))
        self.assertEqual(self.s3.list_buckets(Prefix="~")["Buckets"], [])
        self.assertIn(bucket, str(self.s3.list_buckets()["Buckets"]))
        admin = [BINARY, "admin", "buckets", "--config", self.world.nodes[0].config]
        shown = subprocess.run(admin, capture_output=True, timeout=60, check=True).stdout.decode()
        self.assertIn(bucket, shown)
        self.assertNotIn("hidden", shown)
        self.assertIn(b"InvalidBucketName", self.signed_get("/~hidden/key"))

    def signed_get(self, path: str) -> bytes:
        keys = self.world.cluster.keys
        ca = ["--cacert", self.world.cluster.ca] if self.world.cluster.ca else []
        return subprocess.run(["curl", "-sS", *ca, "--aws-sigv4", "aws:amz:us-east-1:s3", "-u",
                               f"{keys['access_key']}:{keys['secret_key']}", self.world.nodes[0].s3 + path],
                              capture_output=True, timeout=60, check=True).stdout


class BeforeTheUpgradeIsOver(WorldTest):
    """As long as a node may go back to a release that knows no namespaces."""

    SETTINGS = {"cluster.features": "2"}

    def test_no_namespace_is_made(self) -> None:
        where = ["--config", self.world.nodes[0].config]
        for _ in range(2):
            done = subprocess.run([BINARY, "kv", "create", "early", *where], capture_output=True, timeout=60,
                                  check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(b"answers 501", done.stderr)
            self.assertIn(b"cluster.features", done.stderr)
        shown = subprocess.run([BINARY, "kv", "namespaces", *where], capture_output=True, timeout=60, check=True)
        self.assertNotIn(b"early", shown.stdout)


if __name__ == "__main__":
    unittest.main()
