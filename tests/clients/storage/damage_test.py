"""Damaged bytes are found, never served, and healed by the other replicas; alone a node loses one shard, not all."""

import glob
import hashlib
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import time
import unittest

import botocore.exceptions

from support.api import at_newest_level, call_api
from support.files import body_files
from support.health import conditions
from support.world import BINARY, WorldTest, cluster

PATIENCE_S = 60.0
REST_S = 1.0  # after so long all that was acknowledged is known to be durable


def body_of(key):
    return hashlib.shake_128(key.encode()).digest(3000)


def flip(path, offset, bit=2):
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ (1 << bit)]))


class Damage(WorldTest):
    def admin(self, node, *words):
        return subprocess.run([BINARY, "admin", *words, "--config", node.config], check=False, capture_output=True,
                              text=True, timeout=30)

    def status(self, node):
        run = self.admin(node, "status", "--json")
        self.assertEqual(run.returncode, 0, run.stderr)
        return json.loads(run.stdout)

    def wait_for(self, what, true):
        end = time.monotonic() + PATIENCE_S
        while not true():
            self.assertLess(time.monotonic(), end, what)
            time.sleep(0.2)

    def flip_in_segment(self, node, body, offset):
        def places():
            files = pathlib.Path(node.data).glob("segments/*.seg")
            return [(path, at) for path in files if (at := path.read_bytes().find(body)) >= 0]

        # A node answers from its log, and writes the segment a moment later.
        self.wait_for("the body is in no segment", places)
        ((path, at),) = places()
        flip(path, at + offset)

    def kill(self, node):
        time.sleep(REST_S)
        node.signal(9)
        self.assertTrue(node.wait_dead(10))

    def stop(self, node: cluster.Node) -> None:
        node.signal(signal.SIGTERM)
        self.assertTrue(node.wait_dead(10))

    @staticmethod
    def zero_log(node: cluster.Node, body: bytes, length: int | None = None, from_batch: bool = False) -> None:
        """Zeroes the log from this body on, or from the beginning of its batch; by default to the end."""
        path = max(pathlib.Path(node.data).glob("wal/wal-*.log"))
        content = path.read_bytes()
        at = content.rindex(b"DrW1", 0, content.index(body)) if from_batch else content.index(body)
        with path.open("r+b") as file:
            file.seek(at)
            file.write(bytes(length or len(content) - at))

    def restart(self, node, ready=True):
        subprocess.run(node.restart_command(), shell=True, check=True, timeout=10)
        if ready:
            self.world.cluster.wait_ready(nodes=[node])

    def whole(self, node):
        run = self.admin(node, "status", "--json")
        if run.returncode != 0:
            return False
        mine, others = json.loads(run.stdout)["shards"], self.status(self.world.nodes[0])["shards"]
        applied = {shard["shard"]: shard["applied"] for shard in others}
        return all("lost" not in shard and shard["applied"] >= applied[shard["shard"]] for shard in mine)

    @staticmethod
    def log_of(node):
        with open(node.log, encoding="utf-8") as log:
            return log.read()

    def expect(self, s3, keys):
        for key in keys:
            self.assertTrue(s3.get_object(Bucket="rot", Key=key)["Body"].read() == body_of(key), key)


class ThreeReplicas(Damage):
    NODES = 3
    SETTINGS = {"cluster.shards": "8", "storage.kv_flush_wal_bytes": "200000", "storage.wal_segment_bytes": "300000",
                "storage.wal_retain_bytes": "300000"}

    KINDS = (".log", "hardstate.a", "superblock", "CURRENT", "MANIFEST", ".sst", "drumlin-kv", ".seg")

    def places(self, node):
        """Where a byte can be flipped: the newest log file but its header and its last batch, and all else."""
        logs = sorted(glob.glob(os.path.join(node.data, "wal", "wal-*.log")))
        with open(logs[-1], "rb") as file:
            last_batch = file.read().rfind(b"DrW1")
        places = [(logs[-1], 64, last_batch)] + [(path, 0, os.path.getsize(path)) for path in logs[:-1]]
        stores = [f"{store}/{name}" for store in ("kv", "segments") for name in os.listdir(f"{node.data}/{store}")]
        for name in ("hardstate.a", "superblock", *stores):
            path = os.path.join(node.data, name)
            if os.path.getsize(path) > 0:
                places.append((path, 0, os.path.getsize(path)))
        return places

    def test_a_byte_of_one_replica(self):
        node = self.world.nodes[2]
        s3 = self.world.s3(0)
        s3.create_bucket(Bucket="rot")
        keys = []
        chance = random.Random(7)
        found = set()
        for round_ in range(2 * len(self.KINDS)):
            fresh = [f"key-{round_}-{i}" for i in range(40)]
            for key in fresh:
                s3.put_object(Bucket="rot", Key=key, Body=body_of(key))
            keys += fresh
            self.kill(node)
            places = self.places(node)
            # The newest log file every other time, else all kinds of files in turn.
            kind = self.KINDS[round_ // 2] if round_ % 2 else ".log"
            path, begin, end = next(place for place in places if kind in place[0])
            offset = chance.randrange(begin, end)
            flip(path, offset)
            before = len(self.log_of(node))
            self.restart(node, ready=False)
            self.wait_for(f"{path} at {offset}: the node does not come back", lambda: self.up_again(node))
            self.wait_for(f"{path} at {offset}: the node does not catch up",
                          lambda: self.up_again(node) and self.whole(node))
            found |= set(re.findall(r"the log is damaged|damage to the log|repaired|store is damaged",
                                    self.log_of(node)[before:]))
        print(f"found: {sorted(found)}", flush=True)
        self.assertTrue(found)
        # Its word counts: with another node gone it is half of the majority, and asked itself.
        self.world.nodes[0].kill()
        self.wait_for("not all is there", lambda: self.has_all(node, keys))
        self.restart(self.world.nodes[0])

    def has_all(self, node, keys):
        """Damage of the kv may be met by reading it only now: then the node ends itself, and starts again."""
        if not self.up_again(node):
            return False
        try:
            self.expect(self.world.s3(2, retries=10, timeout=5), keys)
            return True
        except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError):
            return False

    def up_again(self, node):
        """Started again if it has ended itself over the damage, as systemd would."""
        if node.wait_dead(0):
            self.restart(node, ready=False)
        return self.admin(node, "status").returncode == 0


class EndOfTheLog(Damage):
    NODES = 3
    SETTINGS = {"cluster.shards": "4"}

    def test_a_node_whose_store_has_the_lost_entries_takes_part_again(self) -> None:
        node, s3 = self.world.nodes[2], self.world.s3(0)
        s3.create_bucket(Bucket="rot")
        # At the beginning of a batch, zeros look like the end of the log.
        for from_batch in (False, True):
            keys = [f"key-{from_batch}-{i}" for i in range(8)]
            for key in keys:
                s3.put_object(Bucket="rot", Key=key, Body=body_of(key))
            self.wait_for("the node does not catch up", lambda: self.whole(node))
            time.sleep(2 * REST_S)  # until the others know how far its log is
            self.stop(node)
            self.zero_log(node, body_of(keys[4]), from_batch=from_batch)
            self.restart(node, ready=False)
            self.wait_for("the node does not catch up", lambda: node.wait_dead(0) or self.whole(node))
            self.assertFalse(node.wait_dead(0), node.log_tail())
            self.expect(self.world.s3(2), keys)


class Bodies(Damage):
    """A body that is damaged on one of three nodes: found by a reader or by `admin verify`, and whole again."""

    NODES = 3

    def flip_in(self, node, piece):
        hit = 0
        for path in glob.glob(f"{node.data}/segments/*.seg") + glob.glob(f"{node.data}/large/*/*"):
            with open(path, "rb") as file:
                at = file.read().find(piece)
            if at >= 0:
                flip(path, at + len(piece) - 1)
                hit += 1
        self.assertEqual(hit, 1)

    def verify(self, node, *words):
        run = self.admin(node, "verify", "--json", *words)
        return run.returncode, json.loads(run.stdout)

    def test_found_and_mended(self):
        s3 = self.world.s3(2)
        s3.create_bucket(Bucket="rot")
        body = hashlib.shake_128(b"large").digest(5 << 20)
        s3.put_object(Bucket="rot", Key="large", Body=body)
        s3.put_object(Bucket="rot", Key="small", Body=body_of("small"))
        node = self.world.nodes[2]
        self.wait_for("the node does not catch up", lambda: self.whole(node))
        code, clean = self.verify(node, "--deep")
        self.assertEqual((code, clean["damaged"], clean["incomplete_bodies"], clean["wrong"]), (0, 0, 0, ""), clean)
        self.assertGreater(clean["read_bytes"], len(body))

        for piece in (body[3 << 20:][:1000], body_of("small")[:1000]):
            self.flip_in(node, piece)
        code, found = self.verify(node, "--deep")
        self.assertEqual((code, found["damaged"], found["mended"]), (0, 2, 2), found)
        code, again = self.verify(node, "--deep")
        self.assertEqual((code, again["damaged"]), (0, 0), again)

        # By a reader of this very node, who does not see it.
        self.flip_in(node, body[1 << 20:][:1000])
        self.assertTrue(s3.get_object(Bucket="rot", Key="large")["Body"].read() == body)
        code, again = self.verify(node, "--deep")
        self.assertEqual((code, again["damaged"] - again["mended"]), (0, 0), again)
        self.assertTrue(s3.get_object(Bucket="rot", Key="large")["Body"].read() == body)
        self.assertEqual(self.admin(node, "repair").returncode, 0)


class Interrupted(Damage):
    SETTINGS = {"limits.scrub_bytes_per_s": "1000"}

    def test_ctrl_c_ends_the_command(self):
        s3 = self.world.s3(0)
        s3.create_bucket(Bucket="much")
        s3.put_object(Bucket="much", Key="k", Body=bytes(12 << 20))
        command = subprocess.Popen([BINARY, "admin", "verify", "--deep", "--config", self.world.nodes[0].config],
                                   stderr=subprocess.PIPE, text=True)
        self.addCleanup(command.stderr.close)
        self.addCleanup(command.kill)
        said = ""
        while "shards, " not in said:
            said += command.stderr.read(1)
        command.send_signal(signal.SIGINT)
        self.assertEqual(command.wait(5), 130)


class AloneWithFiles(Damage):
    SETTINGS = {"cluster.shards": "8", "storage.kv": "file"}

    def test_an_object_whose_file_is_gone_is_named(self) -> None:
        s3 = self.world.s3(0, retries=1)
        s3.create_bucket(Bucket="films")
        s3.put_object(Bucket="films", Key="dir/film.mp4", Body=bytes(3 << 20))
        (path,) = glob.glob(os.path.join(self.world.nodes[0].data, "bodies", "films", "*.large"))
        os.remove(path)
        found = self.admin(self.world.nodes[0], "verify", "--deep")
        self.assertEqual(found.returncode, 1, found.stdout)
        self.assertIn("films/dir/film.mp4 is damaged, and there is no good copy: restore the files below. "
                      "If that does not help, upload it again\n", found.stdout)


class NamesOfDamagedObjects(Damage):
    SETTINGS = {"cluster.shards": "8"}

    def test_a_damaged_version_is_named_as_such_after_a_new_upload(self) -> None:
        node, s3 = self.world.nodes[0], self.world.s3(0, retries=1)
        s3.create_bucket(Bucket="photos")
        s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
        s3.put_object(Bucket="photos", Key="cat.jpg", Body=body_of("cat"))
        self.flip_in_segment(node, body_of("cat"), 100)
        self.assertIn("photos/cat.jpg is damaged", self.admin(node, "verify", "--deep").stdout)
        s3.put_object(Bucket="photos", Key="cat.jpg", Body=body_of("again"))
        self.assertIn("photos/cat.jpg, an earlier version is damaged", self.admin(node, "verify").stdout)

    def test_of_the_values_of_one_transaction_the_damaged_one_is_named(self) -> None:
        node = self.world.nodes[0]
        values = {key: body_of(key).hex() for key in ("intact", "rotten")}
        writes = {"namespace": "ledger", "writes": [{"key": key, "value": value} for key, value in values.items()]}
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/ledger?partitions=1")[0], 201)
        self.assertEqual(call_api(self.world, "POST", "/v1/transactions", json.dumps(writes).encode())[0], 200)
        self.flip_in_segment(node, values["rotten"].encode(), 100)
        said = self.admin(node, "verify", "--deep").stdout
        self.assertEqual(re.findall(r"ledger/(\w+) is damaged", said), ["rotten"])


class KnownDamage(Damage):
    """`doctor` approves no node that has met damage, not even after a restart."""

    SETTINGS = {"cluster.shards": "4"}

    def stop(self) -> None:
        self.world.nodes[0].signal(signal.SIGTERM)
        self.assertTrue(self.world.nodes[0].wait_dead(PATIENCE_S))

    def assert_doctor_names_one_of(self, *names: str) -> None:
        found = conditions(self.world.nodes[0], "doctor")
        self.assertTrue(found.keys() & names, found)


class KnownDamageOfTheStore(KnownDamage):
    def test_it_is_reported(self) -> None:
        node, s3 = self.world.nodes[0], self.world.s3(0, retries=1)
        s3.create_bucket(Bucket="rot")
        for number in range(1000):
            s3.put_object(Bucket="rot", Key=f"k{number:04}", Body=body_of(str(number))[:200])
        self.stop()
        # Such small bodies are rows, and a start does not read those in the middle of a shard.
        tables = pathlib.Path(node.data).glob("kv/*.sst")
        ((table, at),) = [(path, at) for path in tables if (at := path.read_bytes().find(body_of("500")[50:66])) >= 0]
        flip(table, at)
        self.restart(node)
        said = self.admin(node, "verify", "--deep").stdout
        self.assert_doctor_names_one_of("store_damaged")
        self.assertIn("admin salvage", said)
        self.stop()
        self.restart(node)
        self.assert_doctor_names_one_of("damage_not_checked", "store_damaged")
        self.wait_for("the damage is forgotten", lambda: "store_damaged" in conditions(node))


class KnownDamageOfBodies(KnownDamage):
    def test_it_is_reported(self) -> None:
        node, s3 = self.world.nodes[0], self.world.s3(0, retries=1)
        self.wait_for("bodies do not become files", lambda: at_newest_level(self.world))
        s3.create_bucket(Bucket="rot")
        s3.put_object(Bucket="rot", Key="small", Body=body_of("small"))
        s3.put_object(Bucket="rot", Key="large", Body=bytes(3 << 20))
        self.flip_in_segment(node, body_of("small"), 100)
        (file,) = body_files(node.data)
        flip(file, 1000)
        for key in ("small", "large"):
            with self.assertRaises(botocore.exceptions.ClientError):
                s3.get_object(Bucket="rot", Key=key)
        self.assert_doctor_names_one_of("damage_awaits_repair", "objects_damaged")
        self.stop()
        self.restart(node)
        self.assert_doctor_names_one_of("damage_awaits_repair", "objects_damaged")
        self.wait_for("the repair does not end", lambda: "damage_awaits_repair" not in conditions(node))
        self.assertEqual(re.findall(r"rot/(\w+) is damaged", self.admin(node, "verify").stdout), ["large", "small"])


class Alone(Damage):
    SETTINGS = {"cluster.shards": "8"}

    def test_an_object_without_a_good_copy_is_named(self) -> None:
        node = self.world.nodes[0]
        s3 = self.world.s3(0, retries=1)
        s3.create_bucket(Bucket="photos")
        s3.put_object(Bucket="photos", Key="cat.jpg", Body=body_of("cat"))
        self.flip_in_segment(node, body_of("cat"), 100)
        says = "photos/cat.jpg is damaged, and there is no good copy: upload it again\n"
        for words in (("verify", "--deep"), ("verify",), ("repair",)):
            found = self.admin(node, *words)
            self.assertEqual(found.returncode, 1, found.stdout)
            self.assertIn(says, found.stdout)
        s3.put_object(Bucket="photos", Key="cat.jpg", Body=body_of("cat"))
        found = self.admin(node, "verify")
        self.assertEqual((found.returncode, says in found.stdout), (0, False), found.stdout)

    def test_damage_to_the_log_costs_nothing_after_an_orderly_stop(self) -> None:
        node, s3 = self.world.nodes[0], self.world.s3(0, retries=1)
        s3.create_bucket(Bucket="rot")
        keys: list[str] = []
        # First a sector, whose batch headers said whose entries it had, and then the end.
        for length in (4096, None):
            keys += [f"key-{length}-{i}" for i in range(8)]
            for key in keys[-8:]:
                s3.put_object(Bucket="rot", Key=key, Body=body_of(key))
            time.sleep(REST_S)
            self.stop(node)
            self.zero_log(node, body_of(keys[-4]), length)
            self.restart(node, ready=False)
            self.wait_for("the node does not start", lambda: self.admin(node, "status").returncode == 0)
            self.assertEqual([shard["shard"] for shard in self.status(node)["shards"] if "lost" in shard], [])
            self.world.cluster.wait_ready()
            self.expect(s3, keys)

    def test_a_hole_stops_one_shard(self):
        node = self.world.nodes[0]
        s3 = self.world.s3(0, retries=1, timeout=20)
        s3.create_bucket(Bucket="rot")
        keys = [f"key-{i}" for i in range(60)]
        for key in keys:
            s3.put_object(Bucket="rot", Key=key, Body=body_of(key))
        self.kill(node)
        path = sorted(glob.glob(os.path.join(node.data, "wal", "wal-*.log")))[0]
        with open(path, "rb") as file:
            at = file.read().index(body_of(keys[30]))
        flip(path, at + 100)
        self.restart(node, ready=False)
        self.wait_for("the node does not start", lambda: self.admin(node, "status").returncode == 0)
        lost = [shard for shard in self.status(node)["shards"] if "lost" in shard]
        self.assertEqual(len(lost), 1, lost)
        self.assertRegex(lost[0]["lost"], r"^wal/wal-[0-9a-f]{16}\.log at offset \d+$")
        self.assertIn(lost[0]["lost"], self.log_of(node))
        self.assertIn(f"shard {lost[0]['shard']} has lost entries here", self.admin(node, "status").stdout)
        run = self.admin(node, "verify")
        self.assertEqual(run.returncode, 1)
        self.assertIn("shards that lack something here: 1 ", run.stdout)
        served, refused = [], []
        for key in keys:
            try:
                self.expect(s3, [key])
                served.append(key)
            except botocore.exceptions.ClientError as error:
                self.assertEqual(error.response["ResponseMetadata"]["HTTPStatusCode"], 503, key)
                refused.append(key)
        self.assertIn(keys[30], refused)
        self.assertGreater(len(served), 40)

        # Only who says so loses it.
        run = self.admin(node, "recover", "--shard", str(lost[0]["shard"]))
        self.assertEqual(run.returncode, 2)
        run = self.admin(node, "recover", "--shard", str((lost[0]["shard"] + 1) % 8), "--accept-loss")
        self.assertEqual(run.returncode, 1)
        self.assertIn("has lost nothing", run.stderr)
        run = self.admin(node, "recover", "--shard", str(lost[0]["shard"]), "--accept-loss")
        self.assertEqual(run.returncode, 0, run.stderr)
        self.world.cluster.wait_ready()
        self.expect(s3, served)
        s3.put_object(Bucket="rot", Key=keys[30], Body=body_of("again"))
        self.kill(node)
        self.restart(node)
        self.assertEqual(s3.get_object(Bucket="rot", Key=keys[30])["Body"].read(), body_of("again"))
        self.expect(s3, served)

    def test_a_damaged_body_is_that_body_s_affair(self):
        node = self.world.nodes[0]
        s3 = self.world.s3(0, retries=1, timeout=20)
        s3.create_bucket(Bucket="bodies")
        for name in "abc":
            s3.put_object(Bucket="bodies", Key=name, Body=body_of(name))
        self.flip_in_segment(node, body_of("b"), 2999)
        with self.assertRaises(botocore.exceptions.ClientError) as refused:
            s3.get_object(Bucket="bodies", Key="b")
        self.assertEqual(refused.exception.response["ResponseMetadata"]["HTTPStatusCode"], 500)
        self.assertRegex(self.log_of(node), r"segment [0-9a-f]{8}\.seg at offset \d+: checksum of a value")
        run = self.admin(node, "verify", "--deep")
        self.assertEqual(run.returncode, 1)
        self.assertIn("damaged: 1, of which 0 are whole again", run.stdout)
        for name in "ac":
            self.assertEqual(s3.get_object(Bucket="bodies", Key=name)["Body"].read(), body_of(name))
        s3.put_object(Bucket="bodies", Key="b", Body=body_of("b"))
        self.assertEqual(s3.get_object(Bucket="bodies", Key="b")["Body"].read(), body_of("b"))

    def test_wal_status(self):
        run = self.admin(self.world.nodes[0], "wal", "status")
        self.assertEqual(run.returncode, 0, run.stderr)
        for text in ("durable to LSN", "sync policy: always", "wal/wal-0000000000000001.log", "syncs, with what each"):
            self.assertIn(text, run.stdout)
        status = json.loads(self.admin(self.world.nodes[0], "wal", "status", "--json").stdout)
        self.assertGreaterEqual(status["files"][0]["live_entries"], 1)
        self.assertGreater(status["sync_seconds"][-1]["count"], 0)


if __name__ == "__main__":
    unittest.main()
