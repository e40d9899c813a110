"""Nodes are lost for good, go back in time, or move. The manual's commands are run as it has them, on clusters
that have grown and have coded bodies."""

import ctypes
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import typing
import unittest

import botocore.config
import botocore.exceptions
from support.files import KIB, SMALL_CHUNKS
from support.grown import InstalledNode as Node
from support.grown import WithGrown, section
from support.world import REGION, World, cluster, new_client

from growing import PATIENCE_S, Json, admin, await_rest, join, token, view, wait_until  # isort: skip

SETTINGS = {"cluster.shards": "8"}
INLINE = 16 * KIB


def shards_of(node: Node) -> list[Json]:
    done = admin(node, "status", "--json", check=False)
    return list(json.loads(done.stdout)["shards"]) if done.stdout else []


def shard_of(*bucket_and_key: str) -> int:
    """As src/shard/placement.h, with as many partitions as shards. Without a key: of the first partition."""
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    xxh3.restype, xxh3.argtypes = ctypes.c_uint64, [ctypes.c_char_p, ctypes.c_size_t]
    return int(sum(xxh3(text.encode(), len(text)) for text in bucket_and_key) % 8)


class Grown(WithGrown):
    def grow_and_fill(self, count: int) -> None:
        self.grow(count, drives=1, settings=SETTINGS)
        self.put(*[300] * 34)

    def add_user(self) -> None:
        admin(self.nodes[0], "users", "create", "alice")
        self.key = re.findall(r"_key +(\S+)", admin(self.nodes[0], "keys", "create", "alice").stdout)
        self.alice(self.nodes[0]).create_bucket(Bucket="of-alice")

    def alice(self, node: Node) -> typing.Any:
        return new_client("s3", endpoint_url=node.s3, region_name=REGION, aws_access_key_id=self.key[0],
                          aws_secret_access_key=self.key[1], verify=self.world.cluster.ca,
                          config=botocore.config.Config(retries={"total_max_attempts": 8, "mode": "standard"}))

    def await_copies_of_catalogue(self, text: str) -> None:
        def all_have_it() -> bool:
            files = [pathlib.Path(node.data, "catalogue") for node in self.nodes]
            return all(file.exists() and text.encode() in file.read_bytes() for file in files)

        wait_until("every node has a copy of the catalogue", all_have_it)

    def await_equal_replicas(self) -> None:
        def equal() -> bool:
            states = {(shard["shard"], shard["applied"], shard["last"]) for node in self.nodes
                      for shard in shards_of(node)}
            return len(states) == 8 and all(applied == last for _, applied, last in states)

        wait_until("all replicas have applied their logs", equal)

    def lose(self, *nodes: Node) -> None:
        for node in nodes:
            node.kill()
            node.empty(node.data, *node.drives)

    def once_silent(self, words: list[str]) -> subprocess.CompletedProcess[str]:
        """`replace` is refused for the first seconds after a loss."""
        answers = []

        def is_answered() -> bool:
            answers.append(subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_S, check=False))
            return "ten seconds later" not in answers[-1].stderr

        wait_until("the lost nodes count as silent", is_answered)
        return answers[-1]

    def begin(self, words: list[str]) -> subprocess.Popen[str]:
        """Starts `replace`, and returns when it has done its part and waits for the copies."""
        commands = []

        def has_begun() -> bool:
            command = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                         text=True))
            self.addCleanup(command.kill)
            commands.append(command)
            assert command.stdout is not None
            line = command.stdout.readline()
            self.assertRegex(line, "is refused from now on|ten seconds later")
            return "is refused from now on" in line

        wait_until("the lost nodes count as silent", has_begun)
        return commands[-1]

    def end(self, command: subprocess.Popen[str]) -> None:
        said = command.communicate(timeout=PATIENCE_S)[0]
        self.assertEqual(command.returncode, 0, said)

    def start_on_new_disk(self, node: Node, member: Node) -> None:
        node.flags = self.words_of(node, section("A lost disk").command("server"), {
            "10.1.0.11:9002": f"{cluster.HOST}:{member.peer_port}", "TOKEN": token(member),
            "node.id=3": f"node.id={node.id}"})[2:-2]
        node.start()

    def remove(self, lost: list[Node], at: Node) -> None:
        for node in lost:
            for verb in ("drain", "remove"):
                self.follow(at, section("A majority is lost").command(verb), {"3": str(node.id)})

    def look_and_accept(self, lost: list[Node], at: Node) -> tuple[str, subprocess.Popen[str]]:
        ids = " ".join(str(node.id) for node in lost)
        look, accept = (self.words_of(at, line.replace("3 4 5", ids))
                        for line in section("A majority is lost").commands()[:2])
        looked = self.once_silent(look)
        self.assertEqual(looked.returncode, 0, looked.stderr)
        self.assertIn("Nothing was changed", looked.stdout)
        refused = self.once_silent([word for word in accept if word != "--accept-loss"])
        self.assertEqual(refused.returncode, 1, refused.stdout)
        self.assertIn("Nothing was changed", refused.stderr)
        return looked.stdout, self.begin(accept)

    def delete_coded(self, at: Node) -> None:
        """Too few of their fragments are left."""
        s3 = self.world.s3(self.nodes.index(at), retries=8)
        for key in [key for key, body in self.objects.items() if len(body) > INLINE]:
            s3.delete_object(Bucket=self.BUCKET, Key=key, VersionId="null")
            del self.objects[key]

    def keys_in(self, node: Node, bucket: str) -> set[str]:
        listed = self.world.s3(self.nodes.index(node), retries=8).list_objects_v2(Bucket=bucket)
        return {each["Key"] for each in listed.get("Contents", [])}

    def read_and_write(self, node: Node) -> None:
        self.s3 = self.world.s3(self.nodes.index(node), retries=8)
        for number in range(24):
            key, body = f"after-{number}", self.chance.randbytes(100 * KIB if number % 4 == 0 else 10)
            self.s3.put_object(Bucket=self.BUCKET, Key=key, Body=body)
            self.objects[key] = body
        self.read_all(self.nodes.index(node))


class FiveVoters(Grown):
    def test_founders_serve_users_while_two_voters_of_shard_0_are_down(self) -> None:
        self.start(World(6, SETTINGS))
        self.nodes = self.world.nodes
        self.add_user()
        wait_until("shard 0 has five voters", lambda: len(view(self.nodes[0])["shards"][0]["voters"]) == 5)
        shards = await_rest(self.nodes[0], 6)["shards"]
        self.assertEqual([len(shard["holders"]) for shard in shards], [5] + [3] * 7)
        self.assertIn("Copies of shard 0, the catalogue: 5", admin(self.nodes[0], "cluster").stdout)
        for number in shards[0]["voters"][:2]:
            self.nodes[number - 1].kill()
        running = next(node for node in self.nodes if node.pid())
        self.assertEqual(self.alice(running).list_buckets()["Buckets"][0]["Name"], "of-alice")
        self.done()


class LostDisk(Grown):
    def test_a_joined_node_gets_a_new_disk(self) -> None:
        self.grow_and_fill(5)
        first, third = self.nodes[0], self.nodes[2]
        self.lose(third)
        command = self.begin(self.words_of(first, section("A lost disk").command("replace")))
        self.start_on_new_disk(third, first)
        self.end(command)
        self.assertEqual(await_rest(first, 5)["shards"][0]["voters"], [1, 2, 3, 4, 5])
        self.read_and_write(third)
        self.done()


class LostMajority(Grown):
    def test_the_only_voter_is_lost_and_its_learner_goes_on(self) -> None:
        self.start(World(1, SETTINGS))
        self.nodes = self.world.nodes
        self.put(*[300] * 20)
        first, second = self.nodes[0], self.add_node(drives=0)
        await_rest(first, 2)
        self.await_equal_replicas()
        first.kill()
        cost = self.look_and_accept([first], second)[0]
        self.assertIn("node 2 has shards 0, 1, 2, 3, 4, 5, 6, 7", cost)
        self.read_and_write(second)
        self.done()

    def test_two_of_six_are_lost_and_no_object(self) -> None:
        self.grow_and_fill(6)
        self.await_equal_replicas()
        lost = [self.nodes[number - 1] for number in view(self.nodes[0])["shards"][1]["voters"][:2]]
        at = next(node for node in self.nodes if node not in lost)
        self.lose(*lost)
        cost, command = self.look_and_accept(lost, at)
        self.assertIn("this concerns bucket files", cost)
        self.assertNotIn("ALL", cost)
        self.end(command)
        self.remove(lost, at)
        await_rest(at, 4)
        self.read_and_write(at)
        self.done()

    def test_two_of_three_are_lost_and_return_with_new_disks(self) -> None:
        self.grow_and_fill(3)
        self.await_equal_replicas()
        first, *lost = self.nodes
        self.lose(*lost)
        cost, command = self.look_and_accept(lost, first)
        self.assertIn("6 erasure-coded objects", cost)
        self.delete_coded(first)
        self.read_and_write(first)
        for node in lost:
            self.start_on_new_disk(node, first)
        self.end(command)
        await_rest(first, 3)
        first.kill()
        self.read_and_write(lost[0])
        first.start()  # on the state that the restarts have written
        self.read_and_write(first)
        self.done()

    def test_one_node_becomes_a_new_cluster(self) -> None:
        self.grow_and_fill(3)
        self.await_equal_replicas()
        survivor = self.nodes[2]
        self.stop(*self.nodes)
        look, accept = section("Start a new cluster from one node").commands()
        cost = self.follow(survivor, look, code=1)
        self.assertIn("bucket files (48 objects)", cost)
        self.assertIn("6 erasure-coded objects", cost)
        self.assertNotIn("wipe", self.follow(survivor, accept))
        self.start_again(survivor)
        self.objects = {key: body for key, body in self.objects.items() if len(body) <= INLINE}
        self.read_and_write(survivor)
        self.done()


class LostCatalogue(Grown):
    def test_all_five_holders_of_shard_0_are_lost(self) -> None:
        self.grow_and_fill(6)
        self.add_user()
        self.await_copies_of_catalogue("of-alice")
        shards = view(self.nodes[0])["shards"]
        lost = [self.nodes[number - 1] for number in shards[0]["voters"]]
        at = next(node for node in self.nodes if node not in lost)
        old_copy = pathlib.Path(at.data, "catalogue").read_bytes()
        self.s3.create_bucket(Bucket="newer", ObjectLockEnabledForBucket=True)
        for number in range(30):
            self.s3.put_object(Bucket="newer", Key=str(number), Body=b"new", ObjectLockLegalHoldStatus="ON")
        self.s3.put_bucket_versioning(Bucket=self.BUCKET, VersioningConfiguration={"Status": "Enabled"})
        self.await_equal_replicas()
        self.lose(*lost)
        at.kill()
        pathlib.Path(at.data, "catalogue").write_bytes(old_copy)  # as if the node had missed the last changes
        at.start()
        wait_until("the node runs", lambda: bool(shards_of(at)))

        cost, command = self.look_and_accept(lost, at)
        empty = [shard["shard"] for shard in shards if at.id not in shard["voters"]]
        self.assertIn(f"ALL objects of {len(empty)} shards without any copy left: {', '.join(map(str, empty))}", cost)
        self.assertIn(f"bucket files: {len(empty)} of 8 partitions", cost)
        self.assertIn(f"{self.key[0]} of user alice", cost)
        s3 = self.world.s3(self.nodes.index(at), retries=8)
        names = ["files", "newer", "of-alice"]
        wait_until("all buckets are back", lambda: [each["Name"] for each in s3.list_buckets()["Buckets"]] == names)
        for bucket, keys in (("files", list(self.objects)), ("newer", [str(number) for number in range(30)])):
            self.assertEqual(self.keys_in(at, bucket), {key for key in keys if shard_of(bucket, key) not in empty})
        self.assertEqual(s3.get_bucket_versioning(Bucket=self.BUCKET)["Status"], "Enabled")
        self.assertEqual(s3.get_object_lock_configuration(Bucket="newer")["ObjectLockConfiguration"],
                         {"ObjectLockEnabled": "Enabled"})
        with self.assertRaisesRegex(s3.exceptions.ClientError, "ObjectLockConfigurationNotFoundError"):
            s3.get_object_lock_configuration(Bucket=self.BUCKET)
        self.alice(at).put_object(Bucket="of-alice", Key="key", Body=b"hers")
        s3.create_bucket(Bucket="later")
        self.assertEqual(s3.list_objects_v2(Bucket="later")["KeyCount"], 0)

        for _ in range(2):
            self.add_node(drives=1)
        self.assertEqual([node["id"] for node in view(at)["nodes"]][-2:], [7, 8])
        wait_until("the shards have three copies",
                   lambda: all(len(shard["voters"]) == 3 for shard in view(at)["shards"]))
        self.objects = {key: body for key, body in self.objects.items() if shard_of(self.BUCKET, key) not in empty}
        self.delete_coded(at)
        self.remove(lost, at)
        self.end(command)
        self.read_and_write(self.nodes[-1])
        self.stop(at)
        self.start_again(at)
        self.read_all(self.nodes.index(at))
        self.done()

    def test_founders_that_all_lost_their_disks_do_not_serve_a_second_cluster(self) -> None:
        self.start(World(2, SETTINGS))
        founders = list(self.world.nodes)
        third = join(self.world.cluster, founders[0])
        await_rest(third, 3)
        for node in founders:
            node.kill()
            shutil.rmtree(node.data)
        for node in founders:
            node.start()
        wait_until("a founder notices the former cluster",
                   lambda: "expected_elsewhere" in admin(founders[0], "doctor", check=False).stdout)

    def test_three_of_four_founders_return_with_empty_disks(self) -> None:
        self.start(World(4, SETTINGS | SMALL_CHUNKS | {"limits.least_part_bytes": "1"}))
        self.nodes = self.world.nodes
        self.add_user()
        self.put(*[300] * 40, *[40 * KIB] * 8)
        self.await_copies_of_catalogue("of-alice")
        self.await_equal_replicas()
        shards = view(self.nodes[0])["shards"]
        lost = [self.nodes[number - 1] for number in shards[0]["voters"]]
        at = next(node for node in self.nodes if node not in lost)
        for node in lost:
            node.kill()
            shutil.rmtree(node.data)
        command = self.look_and_accept(lost, at)[1]
        self.start_again(*lost)
        for node in lost:
            admin(node, "recover", "--shard", 0, "--accept-loss", check=False)  # must do no harm
        self.end(command)
        await_rest(at, 4)
        self.objects = {key: body for key, body in self.objects.items()
                        if at.id in shards[shard_of(self.BUCKET, key)]["voters"]}
        self.assertEqual(self.keys_in(lost[0], self.BUCKET), set(self.objects))
        s3 = self.alice(lost[0])
        key = next(key for key in map(str, range(99)) if shard_of("of-alice", key) == 0)
        upload = {"Bucket": "of-alice", "Key": key,
                  "UploadId": s3.create_multipart_upload(Bucket="of-alice", Key=key)["UploadId"]}
        part = s3.upload_part(**upload, PartNumber=1, Body=bytes(40 * KIB))
        s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
        self.expect_body(s3, bytes(40 * KIB), Bucket="of-alice", Key=key)
        self.read_and_write(lost[1])
        for node in self.nodes:
            admin(node, "verify", "--deep")
        self.done()


class LostKey(Grown):
    """The shard with the cluster's own key for encryption has no copy left."""

    def lose_the_key(self, with_copy: bool) -> Node:
        self.grow(4, drives=1, settings=SETTINGS)
        self.s3.create_bucket(Bucket="sealed")
        for number in range(30):
            self.s3.put_object(Bucket="sealed", Key=str(number), Body=b"secret", ServerSideEncryption="AES256")
        self.await_copies_of_catalogue("~.keys")
        self.place = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "backup")
        self.follow(self.nodes[0], f"drumlin backup {self.place} --bucket sealed")
        shards = view(self.nodes[0])["shards"]
        lost = [self.nodes[number - 1] for number in shards[shard_of("~.keys")]["voters"]]
        at = next(node for node in self.nodes if node not in lost)
        self.kept = [str(number) for number in range(30) if at.id in shards[shard_of("sealed", str(number))]["voters"]]
        self.await_copies_of_catalogue("sealed")
        self.await_equal_replicas()
        file = pathlib.Path(at.data, "catalogue")
        # The last field of the file is the key: its number, the length of the field, and that of the key.
        wait_until("the node has the key", lambda: file.read_bytes()[-41:-32] == b"\x01\x24\0\0\0\x20\0\0\0")
        self.lose(*lost)
        at.kill()
        self.copy = file.read_bytes()
        if not with_copy:
            file.unlink()
        at.start()
        wait_until("the node runs", lambda: bool(shards_of(at)))
        cost, _ = self.look_and_accept(lost, at)
        self.assertEqual("the cluster's own key" in cost, not with_copy, cost)
        return at

    def readable(self, at: Node) -> bool:
        s3 = self.world.s3(self.nodes.index(at), retries=8)
        try:
            return all(s3.get_object(Bucket="sealed", Key=key)["Body"].read() == b"secret" for key in self.kept)
        except botocore.exceptions.ClientError as error:
            self.assertIn("the cluster has lost its own key", error.response["Error"]["Message"])
            return False

    def test_the_restart_of_the_shard_stores_a_nodes_copy(self) -> None:
        self.assertTrue(self.readable(self.lose_the_key(with_copy=True)))

    def test_a_read_makes_no_new_key_and_a_restore_brings_the_lost_one_back(self) -> None:
        at = self.lose_the_key(with_copy=False)
        self.assertFalse(self.readable(at))
        self.follow(at, f"drumlin restore {self.place} --bucket sealed=restored")
        self.assertTrue(self.readable(at))

    def test_a_node_that_starts_with_the_key_puts_it_back(self) -> None:
        at = self.lose_the_key(with_copy=False)
        self.assertFalse(self.readable(at))
        at.kill()
        pathlib.Path(at.data, "catalogue").write_bytes(self.copy)
        at.start()
        wait_until("the node runs", lambda: bool(shards_of(at)))
        wait_until("the objects are readable", lambda: self.readable(at))


class LostEntries(Grown):
    def test_a_shard_goes_on_without_a_lost_node_and_a_damaged_log(self) -> None:
        self.grow_and_fill(3)
        first, second, third = self.nodes
        self.put(3000)
        self.await_equal_replicas()
        for node in self.nodes:
            node.kill()
        shutil.rmtree(third.data)
        # Without its end, the log of the second node may have lost entries of any shard.
        body = list(self.objects.values())[-1]
        for path in pathlib.Path(second.data, "wal").glob("*.log"):
            content = path.read_bytes()
            if body in content:
                at = content.index(body)
                path.write_bytes(content[:at] + bytes(len(content) - at))
        for node in (first, second):
            node.start()
        wait_until("the node names its loss", lambda: any("lost" in shard for shard in shards_of(second)))
        wait_until("the nodes meet", lambda: sum(node["up"] for node in view(second)["nodes"]) == 2)
        for number in [shard["shard"] for shard in shards_of(second) if "lost" in shard]:
            look, accept = section("A shard has lost entries").commands()
            self.assertIn("This node's copy holds", self.follow(second, look, {"N": str(number)}, code=2))
            self.follow(second, accept, {"N": str(number)})
        self.world.cluster.wait_ready(nodes=[first, second])
        self.read_and_write(second)
        self.done()

    def test_a_copy_with_writes_that_the_others_have_lost_is_set_aside(self) -> None:
        self.grow_and_fill(3)
        first, second, third = self.nodes
        self.stop(second)
        self.put(*[300] * 16)
        self.await_commits(first)
        third.signal(signal.SIGSTOP)
        self.save(third)
        third.signal(signal.SIGCONT)
        before = dict(self.objects)
        self.put(*[300] * 12, *[100 * KIB] * 4)
        self.await_commits(first)
        for node in (first, third):
            node.kill()
        self.put_back(third)
        self.start_again(second, third)
        lost, self.objects = {key: body for key, body in self.objects.items() if key not in before}, before
        self.read_and_write(second)

        def set_aside() -> list[int]:
            return [shard["shard"] for shard in shards_of(first) if "set aside" in shard.get("lost", "")]

        def all_are_judged() -> bool:
            return len(set_aside()) + sum(shard["leader"] != 0 for shard in shards_of(first)) == 8

        first.start()
        wait_until("the node sets copies aside", lambda: bool(set_aside()) and all_are_judged())
        self.assertIn("the leader contradicts a committed entry", first.log_tail(500))
        self.assertIn("copy_set_aside", admin(first, "status", "--json", check=False).stdout)
        self.stop(first)
        self.save(first)
        # A start after this kill records that the log's end may be lost, which must not end the protection.
        first.settings["storage.sync"] = "never"
        self.start_again(first)
        protected = set_aside()
        first.kill()
        del first.settings["storage.sync"]
        self.start_again(first)
        self.assertNotIn("contradicts a committed entry", first.log_tail(500).split("did not stop in order")[-1])
        self.assertEqual(set_aside(), protected)
        self.read_all(0)

        numbers = ",".join(map(str, set_aside()))
        self.follow(first, section("A copy is set aside").command("recover"), {"N": numbers})
        wait_until("the copies are filled", lambda: not any("lost" in shard for shard in shards_of(first)))
        self.await_equal_replicas()
        second.kill()
        self.read_and_write(first)

        self.stop(first, third)
        self.put_back(first)
        self.follow(first, section("Start a new cluster from one node").command("--accept-loss"))
        self.start_again(first)
        self.objects = lost
        self.read_all(0)
        self.done()

    def save(self, node: Node) -> None:
        for directory in (node.data, *node.drives):
            shutil.copytree(directory, directory + ".saved")

    def put_back(self, node: Node) -> None:
        for directory in (node.data, *node.drives):
            shutil.rmtree(directory)
            os.rename(directory + ".saved", directory)

    def await_commits(self, node: Node) -> None:
        """A follower learns of a commit with the next heartbeat, and records it a tick later."""

        def recorded() -> bool:
            stored = pathlib.Path(node.data, "commits").read_bytes()[8:]
            return all(int.from_bytes(stored[16 * shard["shard"]:][:8], "little") == shard["last"]
                       for shard in shards_of(node))

        wait_until("the node has recorded its commits", recorded)


class NewAddresses(Grown):
    def move(self, nodes: list[Node], seed: Node) -> None:
        """Stops all, and starts these on other ports."""
        self.stop(*self.nodes)
        for node in nodes:
            node.s3_port = cluster.free_port()
            node.api_port, node.peer_port = node.s3_port + 1, node.s3_port + 2
            node.settings |= {"ports.s3": str(node.s3_port), "ports.api": str(node.api_port),
                              "ports.peer": str(node.peer_port)}
        for node in self.nodes:
            node.flags = [] if node is seed else ["--join", f"{cluster.HOST}:{seed.peer_port}"]
        self.start_again(*self.nodes)
        wanted = [f"{cluster.HOST}:{node.peer_port}" for node in self.nodes]
        wait_until("all nodes have met", lambda: all(
            [each["peer"] for each in view(node)["nodes"] if each["up"]] == wanted for node in self.nodes))
        self.read_and_write(self.nodes[2])

    def test_nodes_find_each_other_through_one_address(self) -> None:
        self.grow_and_fill(3)
        self.move(self.nodes[1:], self.nodes[0])
        self.move(self.nodes, self.nodes[1])
        self.done()

    def test_nodes_find_each_other_during_a_change_of_the_secret(self) -> None:
        self.grow_and_fill(3)
        secret = "the-new-secret-of-the-cluster"
        for node in self.nodes:
            node.settings["cluster.new_secret"] = secret
        self.move([], self.nodes[0])
        self.nodes[0].settings["cluster.secret"] = self.nodes[0].settings.pop("cluster.new_secret")
        self.move(self.nodes, self.nodes[0])  # the dialed node lacks the old secret
        self.move(self.nodes, self.nodes[1])  # a dialing node lacks it
        self.done()


if __name__ == "__main__":
    unittest.main(verbosity=2)
