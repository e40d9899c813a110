"""Files of large bodies are lost, or turn up in the wrong place: what reads, `verify` and backups say and do."""

import json
import os
import pathlib
import shutil
import signal
import time
import typing
import unittest

import botocore.exceptions
from support.api import call_api
from support.files import KIB, QUICK, SMALL_CHUNKS, STRIPE, WithCoding, await_coding, body_files, is_fragment
from support.grown import WithGrown, section
from support.program import run_drumlin
from support.world import World

from growing import PATIENCE_S, admin, view, wait_until  # isort: skip

Node = typing.Any  # tools/cluster.py has no annotations

# Without the regular search for missing and unneeded files.
RARE_CHECKS = {"timers.fragment_check_ms": "3600000"}
SIZES = (40 * KIB, STRIPE + 1, 2 * STRIPE + 99)
TOO_FEW_LEFT = "too few fragments of the object are left: 3 of 6 are missing or damaged, and it needs 4"


def large_of(node: Node) -> pathlib.Path:
    return pathlib.Path(node.data, "large")


def files_of(node: Node) -> list[pathlib.Path]:
    return body_files(node.data)


def body_of(fragment: pathlib.Path) -> tuple[str, str]:
    return fragment.parent.name, fragment.name.split("-")[0]


def slot_of(fragment: pathlib.Path) -> str:
    return fragment.name.split("-")[2]


class Losing(WithCoding):
    def start_coded(self, nodes: int, settings: dict[str, str]) -> None:
        self.start(World(nodes, QUICK | SMALL_CHUNKS | settings))
        self.put(*SIZES)
        self.convert("4+2")
        self.await_fragments(6 * len(SIZES))

    def restart(self) -> None:
        """Afterwards no file is open, so one that is deleted cannot be read any more."""
        self.stop(*self.world.nodes)
        self.world.cluster.start()

    def by_body(self) -> list[list[pathlib.Path]]:
        bodies: dict[tuple[str, str], list[pathlib.Path]] = {}
        for path in self.files():
            bodies.setdefault(body_of(path), []).append(path)
        return list(bodies.values())

    def put_coded(self, key: str, body: bytes) -> list[pathlib.Path]:
        """Returns its fragments."""
        before = set(self.files())
        self.s3.put_object(Bucket=self.BUCKET, Key=key, Body=body)
        self.convert("4+2")
        wait_until("the copies are deleted", lambda: all(map(is_fragment, self.files())))
        return sorted(set(self.files()) - before)

    def refusal(self, call: typing.Any, **which: typing.Any) -> tuple[int, str]:
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(Bucket=self.BUCKET, **which)
        answer = caught.exception.response
        return answer["ResponseMetadata"]["HTTPStatusCode"], answer["Error"]["Message"]

    def verify(self, node: Node, *words: str) -> tuple[int, dict[str, typing.Any]]:
        run = admin(node, "verify", "--json", *words, check=False)
        return run.returncode, json.loads(run.stdout)

    def names(self) -> list[str]:
        return [f"{self.BUCKET}/{key}" for key in sorted(self.objects)]

    def drumlin(self, *words: str, code: int = 0) -> str:
        done = run_drumlin(*words, node=self.world.nodes[0], timeout=PATIENCE_S)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr


class Strays(Losing):
    def test_the_drives_of_a_replaced_node_restore_the_bodies_from_any_node(self) -> None:
        self.start_coded(3, RARE_CHECKS)
        first, second, third = self.world.nodes
        self.stop(*self.world.nodes)
        shutil.copytree(large_of(third), large_of(first), dirs_exist_ok=True)
        shutil.rmtree(large_of(third))
        for path in {body_of(path): path for path in files_of(second)}.values():
            path.unlink()
        # At one byte per second, no rebuild ends.
        self.world.cluster.settings["limits.coding_bytes_per_s"] = "1"
        self.world.cluster.start()
        self.read_all(1)
        self.expect_body(self.s3, self.objects["object-2"][STRIPE - 5:STRIPE + 5], Key="object-2",
                         Range=f"bytes={STRIPE - 5}-{STRIPE + 4}")
        code, report = self.verify(third)
        self.assertEqual((code, report["unreadable_bodies"], report["incomplete_coded_objects"]), (1, 0, self.names()))
        self.assertEqual(len(files_of(first)), 4 * len(SIZES))

        self.world.cluster.settings["limits.coding_bytes_per_s"] = "0"
        self.restart()
        wait_until("each node has its own fragments, and no others",
                   lambda: all(len(files_of(node)) == 2 * len(SIZES) for node in self.world.nodes))
        self.read_all(2)
        self.done()

    def test_a_drive_that_returns_after_its_slot_has_moved_restores_the_bodies(self) -> None:
        self.start_coded(4, RARE_CHECKS)
        fourth = self.world.nodes[3]
        saved = pathlib.Path(self.world.directory, "saved")
        shutil.copytree(large_of(fourth), saved / "large")
        admin(self.world.nodes[0], "drain", 4)
        wait_until("the drained node deletes its fragments", lambda: not files_of(fourth))
        self.stop(*self.world.nodes)
        # Three are left where they belong, and none of them is one that the old drive has.
        old = {(body_of(path), slot_of(path)) for path in body_files(str(saved))}
        for fragments in self.by_body():
            for path in sorted(fragments, key=lambda each: (body_of(each), slot_of(each)) not in old)[:3]:
                path.unlink()
        shutil.copytree(saved / "large", large_of(fourth), dirs_exist_ok=True)

        # While the bodies are not rebuilt, the leaders do not let the old files go.
        self.world.cluster.settings["limits.coding_bytes_per_s"] = "1"
        self.world.cluster.start()
        time.sleep(3)  # the node asks about its files twice a second
        for node in self.world.nodes:
            self.assertEqual(self.verify(node)[1]["unreadable_bodies"], 0)
            self.read_all(node.id - 1)
        self.assertEqual(len(files_of(fourth)), len(old))
        # The node is not empty, and while it is down the bodies do not count as lost.
        self.assertGreater(view(self.world.nodes[0])["nodes"][3]["slots"], 0)
        self.stop(fourth)
        self.assertEqual(self.refusal(self.world.s3(retries=1, timeout=60).get_object, Key="object-0")[0], 503)
        self.world.cluster.settings["limits.coding_bytes_per_s"] = "0"
        self.restart()
        wait_until("the old files go", lambda: not files_of(fourth))
        self.await_fragments(6 * len(SIZES))
        self.read_all()
        self.done()

    def test_a_holder_that_was_cut_off_deletes_its_garbage_under_a_new_leader(self) -> None:
        self.start_coded(3, RARE_CHECKS | {"timers.leftovers_ms": "500"})
        first, second, third = self.world.nodes
        admin(third, "verify", "--deep")
        self.addCleanup(third.signal, signal.SIGCONT)
        third.signal(signal.SIGSTOP)
        wait_until("node 3 counts as down", lambda: not view(first)["nodes"][2]["up"])
        await_coding(self.world, degraded_bodies=len(SIZES))
        for key in self.objects:
            self.s3.delete_object(Bucket=self.BUCKET, Key=key)
        wait_until("the others delete their fragments", lambda: not files_of(first) + files_of(second))
        self.stop(first, second)
        self.start_again(first, second)
        self.assertEqual(len(files_of(third)), 2 * len(SIZES))
        third.signal(signal.SIGCONT)
        self.await_fragments(0)
        self.done()


class Missing(Losing):
    def test_a_disk_is_not_given_up_while_another_lacks_its_fragments(self) -> None:
        self.start_coded(3, {})
        first, second, third = self.world.nodes
        self.stop(second, third)
        for path in self.files():
            if path.is_relative_to(third.data):
                path.unlink()
        self.start_again(third)

        def names_the_loss() -> bool:
            refused = admin(first, "replace", 2, check=False)
            self.assertNotIn("is refused from now on", refused.stdout)
            return "too few fragments on the remaining drives" in refused.stderr

        wait_until("replace names the coded bodies", names_the_loss)
        self.start_again(second)
        self.await_fragments(6 * len(SIZES))
        self.read_all()
        self.done()

    def test_deleted_fragments_and_copies_return_without_a_read(self) -> None:
        self.start_coded(3, {"timers.fragment_check_ms": "1000"})
        self.put(STRIPE)
        wait_until("all replicas have the copy", lambda: len(self.files()) == 6 * len(SIZES) + 3)
        await_coding(self.world, degraded_bodies=0)
        before = self.files()
        shutil.rmtree(large_of(self.world.nodes[1]))
        wait_until("the files return", lambda: self.files() == before)
        self.done()

    def test_short_fragments_heal_when_good_copies_are_put_back(self) -> None:
        self.start_coded(3, {"timers.fragment_check_ms": "1000"})
        first, *others = self.world.nodes
        self.stop(*others)
        saved = {path: path.read_bytes() for node in others for path in files_of(node)}
        for path, content in saved.items():
            path.write_bytes(content[:100])
        self.start_again(*others)
        self.refusal(self.world.s3(retries=1, timeout=60).get_object, Key=min(self.objects))
        for path, content in saved.items():
            path.write_bytes(content)
        wait_until("verify approves", lambda: self.verify(first)[0] == 0)
        self.read_all()
        self.done()

    def test_a_copy_that_lacks_only_a_part_of_its_trailer_is_completed_without_a_read(self) -> None:
        self.start(World(1, QUICK | SMALL_CHUNKS))
        self.put(*SIZES)
        self.stop(*self.world.nodes)
        saved = {path: path.read_bytes() for path in self.files()}
        for path, content in saved.items():
            path.write_bytes(content[:-10])
        self.start_again(*self.world.nodes)
        admin(self.world.nodes[0], "repair")
        self.assertTrue(saved and all(path.read_bytes() == content for path, content in saved.items()))
        self.done()

    def test_verify_names_the_objects_on_every_holder(self) -> None:
        self.start_coded(6, RARE_CHECKS)
        self.restart()
        await_coding(self.world, degraded_bodies=0)
        for node in self.world.nodes[:3]:
            for path in files_of(node):
                path.unlink()
        for node in self.world.nodes:
            for words in ((), ("--deep",)):
                code, report = self.verify(node, *words)
                self.assertEqual((code, report["unreadable_objects"]), (1, self.names()), node.id)
        self.assertIn(f"  {self.names()[0]}\n", admin(self.world.nodes[0], "verify", check=False).stdout)
        await_coding(self.world, unreadable_bodies=len(SIZES))
        self.done()

    def test_reads_tell_lost_fragments_from_holders_that_are_away(self) -> None:
        self.start_coded(3, RARE_CHECKS)
        first, second, third = self.world.nodes
        lost = self.put_coded("lost", bytes(STRIPE))
        thin = self.put_coded("thin", bytes(STRIPE))
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/values")[0] // 100, 2)
        self.stop(*self.world.nodes)
        for path in lost[:3] + thin[:1]:
            path.unlink()
        self.start_again(first, second)

        await_coding(self.world, unreadable_bodies=2)
        s3 = self.world.s3(retries=1, timeout=60)
        status, message = self.refusal(s3.get_object, Key="thin")
        self.assertEqual(status, 503)
        self.assertRegex(message, "too few fragments of the object can be reached: .* down or lack a drive: 3$")
        third.start()
        wait_until("node 3 is connected", lambda: view(first)["nodes"][2]["up"])
        self.expect_body(s3, bytes(STRIPE), Key="thin")

        await_coding(self.world, unreadable_bodies=1)
        for node in range(3):
            self.assertEqual(self.refusal(self.world.s3(node, retries=1).get_object, Key="lost"), (500, TOO_FEW_LEFT))
        source = {"Bucket": self.BUCKET, "Key": "lost"}
        upload = s3.create_multipart_upload(Bucket=self.BUCKET, Key="parts")["UploadId"]
        self.assertEqual(self.refusal(s3.copy_object, Key="copy", CopySource=source), (500, TOO_FEW_LEFT))
        self.assertEqual(self.refusal(s3.upload_part_copy, Key="parts", UploadId=upload, PartNumber=1,
                                      CopySource=source), (500, TOO_FEW_LEFT))
        # Each cell is a chunk. At least one of the lost three is a data cell, and the others can be read.
        answers = set()
        for cell in range(4):
            try:
                self.expect_body(s3, bytes(10), Key="lost", Range=f"bytes={cell * 32 * KIB}-{cell * 32 * KIB + 9}")
            except botocore.exceptions.ClientError as error:
                answers.add(error.response["Error"]["Message"])
        self.assertEqual(answers, {TOO_FEW_LEFT})
        for target in ({"namespace": "values"}, {"bucket": self.BUCKET}):
            write = {**target, "key": "copy", "copy_from": {"bucket": self.BUCKET, "key": "lost"}}
            status, body = call_api(self.world, "POST", "/v1/transactions", json.dumps({"writes": [write]}).encode())
            self.assertEqual(status, 500, body)
            self.assertIn(TOO_FEW_LEFT, body.decode())
        self.done()

    def test_small_parts_keep_their_copies(self) -> None:
        self.start(World(3, QUICK | SMALL_CHUNKS))
        at = {"Bucket": self.BUCKET, "Key": "parts"}
        at["UploadId"] = self.s3.create_multipart_upload(**at)["UploadId"]
        parts = [self.chance.randbytes(STRIPE), self.chance.randbytes(999)]
        listed = [{"PartNumber": number, "ETag": self.s3.upload_part(**at, PartNumber=number, Body=part)["ETag"]}
                  for number, part in enumerate(parts, 1)]
        self.s3.complete_multipart_upload(**at, MultipartUpload={"Parts": listed})
        self.convert("4+2")
        await_coding(self.world, coded_bodies=1, backlog_bodies=0)
        wait_until("six fragments and three copies are left",
                   lambda: sorted(map(is_fragment, self.files())) == [False] * 3 + [True] * 6)
        self.expect_body(self.s3, b"".join(parts), Key="parts")
        self.done()


class Backups(Losing):
    def keys_in(self, bucket: str) -> list[str]:
        return [each["Key"] for each in self.s3.list_objects_v2(Bucket=bucket).get("Contents", [])]

    def test_a_deleted_object_with_too_few_fragments_does_not_stop_the_backup(self) -> None:
        self.start_coded(3, {})
        place = os.path.join(self.world.directory, "backup")
        self.drumlin("backup", place)
        fragments = self.put_coded("lost", bytes(STRIPE))
        self.put(100)
        existed = self.s3.list_objects_v2(Bucket=self.BUCKET, Prefix="object-3")["Contents"][0]["LastModified"]
        self.stop(*self.world.nodes)
        for path in fragments[:3]:
            path.unlink()
        self.world.cluster.start()
        self.put(200)
        self.s3.delete_object(Bucket=self.BUCKET, Key="lost")

        said = self.drumlin("backup", place, code=3)
        self.assertRegex(said, r'not saved: the object lost of \S+ in bucket "files" \(too few .*deleted or replaced')
        self.drumlin("backup", place)
        await_coding(self.world, unreadable_bodies=0)
        self.assertEqual(self.drumlin("backup", place, "--verify").count("LACKS 1 versions"), 1)
        self.drumlin("restore", place, "--bucket", "files=latest")
        self.assertEqual(self.keys_in("latest"), sorted(self.objects))
        moment = existed.replace(microsecond=999_000).isoformat()
        for _ in range(2):
            said = self.drumlin("restore", place, "--bucket", "files=earlier", "--at", moment, code=3)
            self.assertIn("not restored: the object lost of ", said)
        self.assertEqual(self.keys_in("earlier")[:3], sorted(self.objects)[:3])
        self.done()

    def test_fragments_count_as_lost_once_the_disk_of_their_node_is_given_up(self) -> None:
        self.start_coded(3, {})
        first, second, third = self.world.nodes
        place = os.path.join(self.world.directory, "backup")
        self.drumlin("backup", place)
        fragments = self.put_coded("lost", bytes(STRIPE))
        self.stop(third)
        self.stop(second)
        next(path for path in fragments if path.is_relative_to(second.data)).unlink()
        self.start_again(second)
        self.s3.delete_object(Bucket=self.BUCKET, Key="lost")
        wait_until("node 3 counts as silent",
                   lambda: admin(first, "replace", 3, "--dry-run", check=False).returncode == 0)
        self.assertEqual(call_api(self.world, "POST", "/v1/replace?nodes=3&accept-loss")[0], 200)
        self.assertIn("not saved: the object lost of ", self.drumlin("backup", place, code=3))
        self.drumlin("backup", place)
        self.stop(first, second)
        without_keys = run_drumlin("backup", place, "--verify", env={}, cwd=place, timeout=PATIENCE_S)
        self.assertIn("LACKS 1 versions", without_keys.stdout, without_keys.stderr)

    def test_a_lost_copy_is_named_until_it_returns(self) -> None:
        self.start(World(3, QUICK | SMALL_CHUNKS))
        place = os.path.join(self.world.directory, "backup")
        self.s3.put_bucket_versioning(Bucket=self.BUCKET, VersioningConfiguration={"Status": "Enabled"})
        old = self.s3.put_object(Bucket=self.BUCKET, Key="object-0", Body=b"old")["VersionId"]
        self.put(STRIPE, 100)
        wait_until("all replicas have the copy", lambda: len(self.files()) == 3)
        self.stop(*self.world.nodes)
        copies = {path: path.read_bytes() for path in self.files()}
        for path in copies:
            path.unlink()
        self.world.cluster.start()
        self.assertEqual(self.refusal(self.world.s3(retries=1).get_object, Key="object-0"),
                         (500, "The object cannot be read: stored data is damaged, and no intact copy was found."))
        archive = os.path.join(self.world.directory, "all.tar")
        self.assertRegex(self.drumlin("export", "--output", archive, code=1), "object-0.*is damaged")

        for _ in range(2):
            self.assertIn("not saved: the object object-0 of ", self.drumlin("backup", place, code=3))
        self.drumlin("backup", place, "--prune", "--keep-last", "1")
        self.assertIn("the latest cut lacks the object object-0", self.drumlin("backup", place, "--verify", code=3))
        self.assertIn("a delete marker takes its place",
                      self.drumlin("restore", place, "--bucket", "files=lacking", code=3))
        self.assertEqual(self.keys_in("lacking"), ["object-1"])
        self.expect_body(self.s3, b"old", Bucket="lacking", Key="object-0", VersionId=old)

        path, content = copies.popitem()
        path.write_bytes(content)
        self.drumlin("backup", place)
        self.drumlin("restore", place, "--bucket", "files=whole")
        self.expect_body(self.s3, self.objects["object-0"], Bucket="whole", Key="object-0")
        self.done()

    def test_a_small_object_is_saved_when_its_damage_has_ended(self) -> None:
        self.start(World(1, QUICK))
        place = os.path.join(self.world.directory, "backup")
        self.put(100, 3000, 100)
        node, mark = self.world.nodes[0], self.objects["object-1"][:16]

        def overwrite(old: bytes, new: bytes) -> None:
            self.stop(node)
            for segment in pathlib.Path(node.data, "segments").iterdir():
                segment.write_bytes(segment.read_bytes().replace(old, new))
            self.start_again(node)

        overwrite(mark, b"sixteen bad byte")
        self.assertIn("not saved: the object object-1 of ", self.drumlin("backup", place, "--bucket", "files", code=3))
        overwrite(b"sixteen bad byte", mark)
        self.drumlin("backup", place)
        self.drumlin("restore", place, "--bucket", "files=whole")
        self.expect_body(self.s3, self.objects["object-1"], Bucket="whole", Key="object-1")

        # A new full copy takes what the cluster has lost from the cut before.
        overwrite(mark, b"sixteen bad byte")
        self.drumlin("backup", place, "--stop")
        self.assertIn("taken from the last cut", self.drumlin("backup", place))
        self.drumlin("backup", place, "--prune", "--keep-last", "1")
        self.drumlin("restore", place, "--bucket", "files=rescued")
        self.expect_body(self.s3, self.objects["object-1"], Bucket="rescued", Key="object-1")
        self.done()


class Manual(WithGrown):
    """The section "Damaged data" of TROUBLESHOOTING."""

    def test_the_commands_find_and_repair_damage_and_name_what_is_lost(self) -> None:
        self.grow(4, settings=RARE_CHECKS)
        nodes = self.nodes
        verify, deep, repair = (section("Damaged data").command(words) for words in ("verify", "--deep", "repair"))
        for command in (verify, deep, repair):
            self.follow(nodes[3], command)

        missing, damaged = self.files(nodes[3])[0], self.files(nodes[1])[-1]
        sound = damaged.read_bytes()
        missing.unlink()
        self.assertRegex(self.follow(nodes[3], verify, code=1),
                         r"lack a fragment here: 1 \(`drumlin admin repair`.*\n  files/object-")
        self.follow(nodes[3], repair)
        with damaged.open("r+b") as file:
            file.write(bytes([sound[0] ^ 1]))
        self.assertIn("damaged: 1, of which 1 are whole again", self.follow(nodes[1], deep))
        self.await_coded()

        # An object without a good copy is uploaded again, and its damaged version deleted.
        backup = f"drumlin backup {self.world.directory}/backup"
        self.s3.put_bucket_versioning(Bucket=self.BUCKET, VersioningConfiguration={"Status": "Enabled"})
        self.follow(nodes[0], backup)
        before = set(self.files())
        self.put(STRIPE)
        key = list(self.objects)[-1]
        at = {"Bucket": self.BUCKET, "Key": key}
        version = self.s3.head_object(**at)["VersionId"]
        admin(nodes[0], "coding", "--now")
        self.await_coded()
        fragments = sorted(set(self.files()) - before)
        for path in fragments[:3]:
            with path.open("r+b") as file:
                file.write(b"damaged")
        for node in nodes:
            self.follow(node, deep, code=None)
        for node in nodes:
            self.assertIn(f"\n  files/{key}\n", self.follow(node, verify, code=1))
        self.assertIn(f"the object {key} of ", self.follow(nodes[0], backup, code=3))
        self.s3.put_object(**at, Body=self.objects[key])
        self.s3.delete_object(**at, VersionId=version)
        self.follow(nodes[0], backup)
        wait_until("the damaged fragments are deleted", lambda: not set(fragments) & set(self.files()))
        for node in nodes:
            self.follow(node, deep)
        self.read_all()

        # Without a leader, a shard's fragments cannot be checked.
        self.stop(*nodes[:3])
        self.assertIn("NOT checked: the fragments of", self.follow(nodes[3], verify, code=1))
        self.done()

    def test_salvage_keeps_the_coded_bodies(self) -> None:
        self.grow(4)
        self.stop(*self.nodes)
        for node in self.nodes:
            pathlib.Path(node.data, "kv", "CURRENT").unlink()
        for node in self.nodes:
            self.follow(node, section("Metadata are damaged on all nodes").command("admin salvage"))
        self.start_again(*self.nodes)
        self.read_all(3)
        for node in self.nodes:
            self.follow(node, section("Damaged data").command("--deep"))
        self.await_coded()
        self.done()


if __name__ == "__main__":
    unittest.main()
