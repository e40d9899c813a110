"""Two sites after a change of roles: who takes writes, who owns the remotes, whose rights count, and how each site
gets lost bytes from the other."""

import glob
import io
import json
import shutil
import time
import typing
import unittest

import boto3.s3.transfer
import botocore.exceptions
from support.api import call_api, eventually
from support.files import SMALL_CHUNKS, await_coding, body_files, is_fragment
from support.remotes import MIB, keys_in, read, wait_for
from support.site_forks import TIERS, WithForks, WithTier, content, erase_all
from support.sites import two_sites
from support.world import World

KEYS = [f"key-{number}" for number in range(6)]


class Writers(WithForks):
    def test_a_primary_with_max_lag_acknowledges_nothing_after_its_start(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second, "--max-lag", "5s")
        self.first.nodes[0].kill()
        self.sites.link.cut()
        self.site(self.second, "promote")
        for _ in range(3):
            self.first.nodes[0].start()
            answers: list[int] = []
            for _ in range(20_000):
                try:
                    answers.append(call_api(self.first, "PUT", "/v1/kv/keys/k", b"v")[0])
                except OSError:
                    time.sleep(0.002)
                if len(answers) == 50:
                    break
            self.assertEqual(set(answers), {503})
            self.first.nodes[0].kill()

    def test_the_first_primary_is_fenced_after_its_successor_has_got_another_standby(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second)
        self.sites.link.cut()
        self.api(self.first, 204, "PUT", "/v1/kv/keys/only-here", b"v")
        self.first.nodes[0].kill()
        self.site(self.second, "promote")
        self.site(self.second, "detach")
        third = self.further_cluster(shares_keys=True)
        self.site(third, "follow", self.second.nodes[0].api, "--own-url", third.nodes[0].api)
        self.sites.link.mend()
        self.start_node(self.first)
        self.await_role(self.first, "fenced")
        self.assertEqual([each["key"] for each in self.lost(self.first)], ["only-here"])
        self.refused(self.sites.follow(self.first.cluster, "--discard-lost"), "it can have one standby")
        self.site(self.second, "detach")
        self.follow(self.first, "--discard-lost")
        self.assert_no_differences(self.first)

    def test_a_directory_from_before_the_pair_was_formed_again_is_fenced(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second)
        self.site(self.first, "detach")
        self.copy_directories(self.first)
        self.follow(self.second)
        self.site(self.second, "switch")
        self.start_from_copies(self.first)
        self.await_role(self.first, "fenced")
        self.assertEqual(self.status(self.second)["role"], "primary")

    def test_directories_from_before_the_first_follow_are_fenced(self) -> None:
        for nodes, command in ((3, "promote"), (1, "switch")):
            with self.subTest(command):
                self.start(nodes=(nodes, 1))
                self.api(self.first, 201, "PUT", "/v1/kv/keys")
                self.copy_directories(self.first)
                self.follow(self.second)
                self.site(self.second, command)
                self.sites.link.cut()
                self.start_from_copies(self.first)
                eventually(lambda: call_api(self.first, "PUT", "/v1/kv/keys/only-here", b"v")[0] == 204)
                self.sites.link.mend()
                self.await_role(self.first, "fenced")
                self.api(self.first, 403, "PUT", "/v1/kv/keys/k", b"old")
                headers = self.first.s3().list_buckets()["ResponseMetadata"]["HTTPHeaders"]
                self.assertRegex(headers["x-drumlin-as-of"], "^1970-")  # it may lack anything
                self.api(self.second, 204, "PUT", "/v1/kv/keys/k", b"new")
                lost = two_sites.command(self.first.cluster, "lost", "--json")
                self.assertEqual(lost.returncode, 1)  # it cannot know what was deleted
                self.assertIn('"only-here"', lost.stdout)
                self.refused(self.sites.follow(self.first.cluster), "--discard-lost")
                self.follow(self.first, "--discard-lost")
                self.assertEqual(self.api(self.first, 200, "GET", "/v1/kv/keys/k")["value"], b"new")
                self.assert_no_differences(self.first)

    def test_a_copy_that_has_become_a_new_cluster_is_fenced(self) -> None:
        self.start(nodes=(3, 1))
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.copy_directories(self.first)
        old_id = self.api(self.first, 200, "GET", "/v1/status")["cluster"]
        self.follow(self.second)
        self.site(self.second, "promote")
        self.first.cluster.stop()
        del self.first.cluster.nodes[1:]
        survivor = self.first.nodes[0]
        shutil.rmtree(survivor.data)
        shutil.move(survivor.data + ".old", survivor.data)
        survivor.write_config()
        self.succeeded(self.drumlin(self.first, "force-new-cluster", "--accept-loss"))
        self.start_node(self.first)
        self.assertNotEqual(self.api(self.first, 200, "GET", "/v1/status")["cluster"], old_id)
        self.await_role(self.first, "fenced")

    def test_a_copy_with_another_root_secret_is_reported(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.copy_directories(self.first)
        self.follow(self.second)
        self.site(self.second, "switch")
        keys, copy = self.first.cluster.keys, self.first.nodes[0]
        present, keys["secret_key"] = keys["secret_key"], "the-secret-of-last-year"
        copy.write_config()
        self.start_from_copies(self.first)
        wait_for("the successor warns", lambda: "site_two_writers" in self.conditions(self.second))
        self.assertEqual(self.status(self.first)["role"], "none")  # a cluster id must not be enough to stop a cluster
        self.first.cluster.stop()
        keys["secret_key"] = present
        copy.write_config()
        self.start_node(self.first)
        self.await_role(self.first, "fenced")
        wait_for("the warning ends", lambda: "site_two_writers" not in self.conditions(self.second))

    def test_an_older_directory_lists_its_writes_although_switches_have_raised_the_versions(self) -> None:
        for copied_when_paired in (False, True):
            with self.subTest(copied_when_paired=copied_when_paired):
                self.start()
                self.api(self.first, 201, "PUT", "/v1/kv/keys")
                self.api(self.first, 204, "PUT", "/v1/kv/keys/at-both", b"v")
                if copied_when_paired:
                    self.follow(self.second)
                self.copy_directories(self.first)
                self.follow(self.second)
                self.site(self.second, "switch")
                self.site(self.first, "switch")
                self.catch_up(self.second)
                self.sites.link.cut()
                self.start_from_copies(self.first)
                eventually(lambda: call_api(self.first, "PUT", "/v1/kv/keys/only-here", b"v")[0] == 204)
                self.site(self.second, "promote")
                self.sites.link.mend()
                self.await_role(self.first, "fenced")
                listed = two_sites.command(self.first.cluster, "lost", "--json").stdout
                self.assertIn('"only-here"', listed)
                self.assertEqual('"at-both"' in listed, not copied_when_paired)

    def test_a_new_cluster_at_the_address_of_a_former_primary_is_not_fenced(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second)
        self.first.cluster.stop()
        self.site(self.second, "promote")
        shutil.rmtree(self.first.nodes[0].data)
        self.first.cluster.start()
        self.api(self.first, 201, "PUT", "/v1/kv/other")
        time.sleep(7)  # two greetings
        self.api(self.first, 204, "PUT", "/v1/kv/other/k", b"v")
        self.assertEqual(self.status(self.first)["role"], "none")

    def test_new_versions_are_above_those_that_a_promotion_has_lost(self) -> None:
        def write(world: World) -> int:
            answer = world.s3().put_object(Bucket="data", Key="k")
            return int(answer["ResponseMetadata"]["HTTPHeaders"]["x-drumlin-version"])

        self.start()
        self.first.s3().create_bucket(Bucket="data")
        self.follow(self.second)
        self.site(self.second, "switch")
        self.catch_up(self.first)
        self.sites.link.cut()
        for _ in range(5):  # each election raises the versions
            self.second.cluster.stop()
            self.second.cluster.start()
            lost = write(self.second)
        self.site(self.first, "promote")
        self.assertGreater(write(self.first), lost)

    def test_a_fenced_site_keeps_its_shared_port_open(self) -> None:
        self.start(settings={"ports.shared": "true", "node.host": "a"})
        self.first.s3(retries=8).create_bucket(Bucket="data")
        self.follow(self.second)
        self.site(self.second, "promote")
        wait_for("it is not ready", lambda: "site_fenced" in self.conditions(self.first))
        time.sleep(3)  # the port follows the conditions within a second
        self.assertEqual(keys_in(self.first.s3(retries=1), "data"), [])

    def test_a_directory_from_before_a_switch_is_fenced(self) -> None:
        self.start()
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second)
        self.copy_directories(self.first)
        self.site(self.second, "switch")
        self.start_from_copies(self.first)
        self.await_role(self.first, "fenced")
        self.api(self.second, 204, "PUT", "/v1/kv/keys/k", b"v")
        self.follow(self.first, "--discard-lost")
        self.assertEqual(self.api(self.first, 200, "GET", "/v1/kv/keys/k")["value"], b"v")

    def test_a_fail_back_sends_only_what_was_appended(self) -> None:
        self.start()
        size, more = 24 * MIB, 2 * MIB
        old, new = self.first.s3(), self.second.s3()
        old.create_bucket(Bucket="logs")
        for key in ("longer there", "longer here"):
            old.put_object(Bucket="logs", Key=key, Body=content(key, size))
        self.follow(self.second)
        self.sites.link.cut()
        old.put_object(Bucket="logs", Key="longer here", Body=content(1, more), WriteOffsetBytes=size)
        self.site(self.second, "promote")
        new.put_object(Bucket="logs", Key="longer there", Body=content(2, more), WriteOffsetBytes=size)
        self.sites.link.mend()
        self.await_role(self.first, "fenced")
        before = self.sites.link.bytes
        self.follow(self.first, "--discard-lost")
        self.assertLess(self.sites.link.bytes - before, 2 * more)
        self.site(self.first, "switch")
        old.put_object(Bucket="logs", Key="longer here", Body=b"end", WriteOffsetBytes=size)
        self.catch_up(self.second)
        for s3 in (old, new):
            self.assertTrue(read(s3, "logs", "longer here") == content("longer here", size) + b"end")
            self.assertTrue(read(s3, "logs", "longer there") == content("longer there", size) + content(2, more))
        self.admin(self.first, "verify")

    def test_an_overwrite_with_equal_crcs_reaches_the_standby(self) -> None:
        self.start()
        s3 = self.first.s3(request_checksum_calculation="when_required")
        s3.create_bucket(Bucket="logs")
        self.follow(self.second)
        first = content(1, 5 * MIB)
        # Adding the polynomial of CRC-32C at any place leaves that checksum as it is.
        second = bytes(a ^ b for a, b in zip(first, bytes.fromhex("f176ec0501"), strict=False)) + first[5:]
        for parts in ([first], [second, b"more"]):
            upload = {"Bucket": "logs", "Key": "key"}
            upload["UploadId"] = s3.create_multipart_upload(**upload)["UploadId"]
            tags = [{"PartNumber": number, "ETag": s3.upload_part(**upload, PartNumber=number, Body=part)["ETag"]}
                    for number, part in enumerate(parts, 1)]
            s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": tags})
            self.catch_up(self.second)
            self.assertTrue(read(self.second.s3(), "logs", "key") == b"".join(parts))


class Rights(WithForks):
    def test_a_deleted_key_reads_nothing_that_was_written_later(self) -> None:
        self.start()
        self.first.s3().create_bucket(Bucket="data")
        self.admin(self.first, "users", "create", "ann")
        self.first.s3().put_bucket_policy(Bucket="data", Policy=json.dumps({"Statement": [
            {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam:::user/ann"}, "Action": "s3:*",
             "Resource": ["arn:aws:s3:::data", "arn:aws:s3:::data/*"]}]}))
        self.follow(self.second)
        for turn in range(3):
            key = json.loads(self.admin(self.first, "keys", "create", "ann", "--json"))
            self.catch_up(self.second)
            ann = self.client_of(self.second, key)
            self.sites.link.cut()
            self.admin(self.first, "keys", "delete", key["access_key"])
            self.first.s3().put_object(Bucket="data", Key=f"secret{turn}")
            self.assert_s3_error("NoSuchKey", ann.get_object, Bucket="data", Key=f"secret{turn}")
            self.sites.link.mend()
            for _ in range(20_000):
                with self.assertRaises(botocore.exceptions.ClientError) as caught:
                    ann.get_object(Bucket="data", Key=f"secret{turn}")
                if caught.exception.response["Error"]["Code"] == "InvalidAccessKeyId":
                    break
            else:
                self.fail("the key still works")

    def test_lost_revocations_are_named_first_and_a_fenced_site_takes_further_ones(self) -> None:
        self.start()
        keys = {name: self.create_user(name) for name in ("ann", "bob", "cy", "dee")}
        self.client_of(self.first, keys["dee"]).create_bucket(Bucket="data")
        self.follow(self.second)
        self.sites.link.cut()
        self.first.s3().put_object(Bucket="data", Key="k")
        self.admin(self.first, "users", "create", "new")
        self.admin(self.first, "keys", "delete", keys["ann"]["access_key"])
        self.admin(self.first, "users", "disable", "bob")
        self.admin(self.first, "users", "delete", "cy")
        self.site(self.second, "promote")
        self.sites.link.mend()
        self.await_role(self.first, "fenced")
        lost = [(each.get("name", each.get("key")), each.get("what"), each.get("subject"))
                for each in self.lost(self.first)]
        self.assertEqual(lost[:3], [("ann", "key deleted", keys["ann"]["access_key"]), ("bob", "disabled", None),
                                    ("cy", "deleted", None)])
        self.assertCountEqual(lost[3:], [("new", "created", None), ("k", None, None)])
        self.assertIn("users REVOKED   user bob: disabled", self.site(self.first, "lost"))

        eventually(lambda: call_api(self.first, "GET", "/health/ready")[0] == 503)
        dee = self.client_of(self.first, keys["dee"])
        headers = dee.head_object(Bucket="data", Key="k")["ResponseMetadata"]["HTTPHeaders"]
        self.assertLessEqual(headers["x-drumlin-as-of"], self.status(self.first)["as_of"])
        self.admin(self.first, "keys", "delete", keys["dee"]["access_key"])
        self.assert_s3_error("InvalidAccessKeyId", dee.get_object, Bucket="data", Key="k")
        self.refused(self.drumlin(self.first, "admin", "users", "enable", "bob"), "takes no writes")


class Remotes(WithForks):
    def assert_leaves_the_copies_alone(self, fork: World, far: World) -> None:
        erase_all(fork.s3(), "source")
        eventually(lambda: "remote_paused" in self.conditions(fork))
        time.sleep(12)  # after a change of roles, deliveries first wait out the other site's leases
        self.assertEqual(keys_in(far.s3(), "copies"), KEYS)

    def write_keys(self, world: World, body: bytes = b"") -> None:
        for key in KEYS:
            world.s3().put_object(Bucket="source", Key=key, Body=body)

    def test_a_detached_standby_uses_no_remote_until_it_is_resumed(self) -> None:
        far = self.start_with_destination()
        self.write_keys(self.first)
        self.await_copies(self.first)
        self.follow(self.second)
        self.site(self.second, "detach")
        self.assert_leaves_the_copies_alone(self.second, far)
        self.assertNotIn("remote_paused", self.conditions(self.first))
        self.admin(self.second, "remote", "resume", "far")
        wait_for("it owns the destination", lambda: not keys_in(far.s3(), "copies"))

    def test_a_standby_that_its_primary_has_detached_is_promoted_as_a_fork(self) -> None:
        far = self.start_with_destination()
        self.write_keys(self.first)
        self.await_copies(self.first)
        self.follow(self.second)
        self.site(self.first, "detach")
        self.site(self.second, "promote")
        self.await_role(self.second, "none")
        self.assertIn("had detached this cluster", self.status(self.second)["problem"])
        self.assert_leaves_the_copies_alone(self.second, far)
        self.first.s3().put_object(Bucket="source", Key="later")

    def test_the_current_versions_get_on_top_of_those_of_a_late_primary(self) -> None:
        far = self.start_with_destination()
        self.follow(self.second)
        far.nodes[0].kill()
        self.write_keys(self.first, b"old")
        self.catch_up(self.second)
        self.first.nodes[0].kill()
        self.sites.link.cut()
        far.cluster.start()
        self.site(self.second, "promote")
        self.write_keys(self.second, b"new")

        def all_are(body: bytes) -> typing.Callable[[], bool]:
            theirs = far.s3()
            return lambda: [read(theirs, "copies", key) for key in keys_in(theirs, "copies")] == [body] * len(KEYS)

        wait_for("the new primary has copied", all_are(b"new"))
        self.await_copies(self.second)
        self.start_node(self.first)
        wait_for("the old one has sent its backlog", all_are(b"old"))
        self.sites.link.mend()
        wait_for("the current versions are on top again", all_are(b"new"))

    def test_a_bucket_outlasts_the_deletes_that_it_must_repeat(self) -> None:
        far = self.start_with_destination()
        s3 = self.first.s3()
        self.write_keys(self.first)
        self.await_copies(self.first)
        far.nodes[0].kill()
        erase_all(s3, "source")
        self.assertIn("repeat permanent deletes",
                      self.assert_s3_error("BucketNotEmpty", s3.delete_bucket, Bucket="source"))
        far.cluster.start()
        self.await_copies(self.first)
        self.write_keys(self.first)
        erase_all(s3, "source")
        s3.delete_bucket(Bucket="source")
        self.assertNotIn("Versions", far.s3().list_object_versions(Bucket="copies"))

    def test_an_undone_delete_and_a_checksum_reach_the_other_side(self) -> None:
        far = self.start_with_destination()
        self.replicate_to(self.first, at=far, source="copies", to="source")
        ours, theirs = self.first.s3(), far.s3()
        sent = ours.put_object(Bucket="source", Key="ours", Body=b"v", ChecksumAlgorithm="SHA256")
        theirs.put_object(Bucket="copies", Key="theirs")
        wait_for("both have both", lambda: len(keys_in(ours, "source")) == len(keys_in(theirs, "copies")) == 2)
        copy = theirs.head_object(Bucket="copies", Key="ours", ChecksumMode="ENABLED")
        self.assertEqual(copy["ChecksumSHA256"], sent["ChecksumSHA256"])
        for key in ("ours", "theirs"):
            theirs.delete_object(Bucket="copies", Key=key)
        wait_for("the markers come", lambda: not keys_in(ours, "source"))
        for marker in ours.list_object_versions(Bucket="source")["DeleteMarkers"]:
            ours.delete_object(Bucket="source", Key=marker["Key"], VersionId=marker["VersionId"])
        wait_for("they are back there", lambda: keys_in(theirs, "copies") == ["ours", "theirs"])
        self.await_copies(far)
        self.assertEqual(keys_in(ours, "source"), ["ours", "theirs"])


class Bodies(WithForks):
    def flip_in(self, world: World, piece: bytes) -> None:
        data, found = world.nodes[0].data, 0
        for path in glob.glob(f"{data}/segments/*.seg") + glob.glob(f"{data}/large/*/*"):
            with open(path, "r+b") as file:
                if (at := file.read().find(piece)) >= 0:
                    file.seek(at)
                    file.write(bytes([piece[0] ^ 4]))
                    found += 1
        self.assertGreater(found, 0)

    def await_repair(self, world: World) -> None:
        wait_for("it is repaired", lambda: "objects_damaged" not in self.conditions(world))

    def test_two_single_machines_heal_each_other(self) -> None:
        self.start()
        objects = {"small": content(1, 50_000), "large": content(2), "small at first": content(3, 50_000),
                   "large at first": content(4)}
        self.first.s3().create_bucket(Bucket="data")
        for key, body in objects.items():
            self.first.s3().put_object(Bucket="data", Key=key, Body=body)
        self.follow(self.second)
        self.sites.link.cut()
        for world in (self.first, self.second):
            world.cluster.stop()
        for key, body in objects.items():
            self.flip_in(self.first if key.endswith("first") else self.second, body[20_000:20_032])
        for world in (self.first, self.second):
            world.cluster.start()
            self.assertEqual(self.drumlin(world, "admin", "repair", "--deep").returncode, 1)
        self.sites.link.mend()
        for world in (self.first, self.second):
            self.await_repair(world)
            self.assertTrue({key: read(world.s3(), "data", key) for key in objects} == objects)
        self.site(self.second, "switch")

    def test_a_body_without_any_fragment_comes_from_the_other_site(self) -> None:
        self.start((3, 1), {"cluster.shards": "4", "timers.reader_patience_ms": "500"})
        body, directories = content(1, 5 * MIB + 12345), [node.data for node in self.first.nodes]
        self.first.s3().create_bucket(Bucket="data")
        self.first.s3().put_object(Bucket="data", Key="coded", Body=body)
        self.follow(self.second)
        self.admin(self.first, "coding", "4+2", "--now")
        wait_for("only fragments are left", lambda: all(map(is_fragment, body_files(*directories))))
        self.first.cluster.stop()
        for path in body_files(*directories):
            path.unlink()
        self.first.cluster.start()
        wait_for("all fragments are back", lambda: len(body_files(*directories)) == 6)
        await_coding(self.first, degraded_bodies=0)
        self.second.nodes[0].kill()
        self.assertTrue(read(self.first.s3(), "data", "coded") == body)

    def test_no_switch_to_a_site_that_cannot_read_an_object(self) -> None:
        self.start()
        self.first.s3().create_bucket(Bucket="data")
        self.first.s3().put_object(Bucket="data", Key="rotten", Body=content(1))
        self.follow(self.second)
        for world in (self.first, self.second):
            world.cluster.stop()
            self.flip_in(world, content(1)[20_000:20_032])
            world.cluster.start()
        self.assertEqual(self.drumlin(self.second, "admin", "repair", "--deep").returncode, 1)
        self.refused(two_sites.command(self.second.cluster, "switch"), 'cannot read 1 object ("data/rotten")')
        self.refused(two_sites.command(self.second.cluster, "verify"), "has lost bytes")
        eventually(lambda: "site_other_unreadable" in self.conditions(self.first))
        self.assertIn("data/rotten", self.site(self.first, "status"))
        self.first.s3().delete_object(Bucket="data", Key="rotten")
        wait_for("the switch works", lambda: two_sites.command(self.second.cluster, "switch").returncode == 0)


class Tiers(WithTier):
    def move_two_objects(self) -> None:
        self.start_with_tier()
        for key in KEYS[:2]:
            self.first.s3().put_object(Bucket="data", Key=key, Body=content(key))
        self.move_to("OLD")
        self.follow(self.second)
        for world in (self.first, self.second):
            self.await_stored(world, "OLD", 2)

    def assert_readable(self, world: World) -> None:
        for key in KEYS[:2]:
            self.assertTrue(read(world.s3(), "data", key) == content(key))

    def folder_of(self, world: World) -> str:
        return str(self.api(world, 200, "GET", "/v1/status")["cluster"])

    def test_a_tier_stays_until_the_standby_has_left_it(self) -> None:
        self.move_two_objects()
        self.second.nodes[0].kill()
        self.add_tier("NEW")
        self.move_to("NEW")
        self.await_stored(self.first, "NEW", 2)
        self.refused(self.drumlin(self.first, "admin", "tier", "remove", "OLD"), "the standby may still need")
        # The operator deletes the objects all the same.
        for key in keys_in(self.server.s3(), "old"):
            self.server.s3().delete_object(Bucket="old", Key=key)
        self.second.cluster.start()
        wait_for("the standby knows the tier", lambda: call_api(self.second, "GET", "/v1/remotes/NEW")[0] == 200)
        self.await_stored(self.second, "NEW", 2)
        self.admin(self.first, "tier", "remove", "OLD")
        self.site(self.second, "switch")
        self.assert_readable(self.second)

    def test_an_object_that_the_tier_has_lost_comes_from_the_other_site(self) -> None:
        self.move_two_objects()
        theirs = self.server.s3()
        lost = [key for key in keys_in(theirs, "old") if key.startswith(self.folder_of(self.first))]
        for key in lost:
            theirs.delete_object(Bucket="old", Key=key)
        wait_for("they are uploaded again", lambda: len(keys_in(theirs, "old")) == 4)
        self.assert_readable(self.first)

    def lose_a_tier_by_a_promotion(self) -> None:
        self.start(settings=TIERS)
        self.server = self.further_cluster()
        self.first.s3().create_bucket(Bucket="data")
        for key in KEYS[:2]:
            self.first.s3().put_object(Bucket="data", Key=key, Body=content(key))
        self.follow(self.second)
        self.sites.link.cut()
        self.add_tier("OLD")
        self.move_to("OLD")
        wait_for("the local copies are gone", lambda: not body_files(self.first.nodes[0].data))
        self.site(self.second, "promote")
        self.sites.link.mend()
        self.await_role(self.first, "fenced")

    def fail_back_and_read(self, former: World, successor: World) -> None:
        self.follow(former, "--discard-lost")
        wait_for("the switch works", lambda: two_sites.command(former.cluster, "switch").returncode == 0, 10)
        successor.nodes[0].kill()
        self.assert_readable(former)

    def test_bodies_return_from_a_tier_that_a_fail_back_discards(self) -> None:
        self.lose_a_tier_by_a_promotion()
        self.fail_back_and_read(self.first, self.second)

    def test_bodies_move_to_the_tier_that_has_the_name_of_a_discarded_one(self) -> None:
        self.lose_a_tier_by_a_promotion()
        self.first, self.second = self.second, self.first
        self.server.s3().create_bucket(Bucket="other")
        self.add_remote(self.first, "tier", "OLD", self.server, "other")
        self.move_to("OLD")
        self.await_stored(self.first, "OLD", 2)
        self.fail_back_and_read(self.second, self.first)
        wait_for("both sites use it", lambda: len(keys_in(self.server.s3(), "other")) == 4)

    def test_no_switch_while_a_body_behind_many_others_is_in_a_discarded_tier(self) -> None:
        def move_last(world: World) -> None:
            world.s3().put_bucket_lifecycle_configuration(Bucket="data", LifecycleConfiguration={"Rules": [
                {"Status": "Enabled", "Filter": {"Prefix": "last"},
                 "Transitions": [{"Days": 0, "StorageClass": "NEW"}]}]})
            self.await_stored(world, "NEW", 1)
            wait_for("the local copies are gone", lambda: not body_files(world.nodes[0].data))

        self.start_with_tier(TIERS | SMALL_CHUNKS | {"cluster.shards": "1"})
        for number in range(64):  # as many as one answer of a shard has
            self.first.s3().put_object(Bucket="data", Key=f"early-{number}", Body=content(number, MIB // 4))
        self.first.s3().put_object(Bucket="data", Key="last", Body=content("last"))
        self.first.s3().put_bucket_lifecycle_configuration(Bucket="data", LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {"Prefix": "early"},
             "Transitions": [{"Days": 0, "StorageClass": "OLD"}]}]})
        self.await_stored(self.first, "OLD", 64)
        self.follow(self.second)
        self.sites.link.cut()
        self.add_tier("NEW")
        move_last(self.first)
        self.site(self.second, "promote")
        self.server.s3().create_bucket(Bucket="other")
        self.add_remote(self.second, "tier", "NEW", self.server, "other")
        move_last(self.second)
        self.admin(self.second, "tier", "pause", "NEW")  # keeps the standby from fetching the body
        self.sites.link.mend()
        self.await_role(self.first, "fenced")
        self.follow(self.first, "--discard-lost")
        self.refused(two_sites.command(self.first.cluster, "switch"), 'cannot read "data/last"')

    def test_other_bytes_of_the_same_size_are_found_without_a_read(self) -> None:
        self.move_two_objects()
        theirs = self.server.s3()
        changed, copied = (key for key in keys_in(theirs, "old") if key.startswith(self.folder_of(self.first)))
        # In parts, equal bytes get another ETag.
        theirs.upload_fileobj(io.BytesIO(read(theirs, "old", copied)), "old", copied,
                              Config=boto3.s3.transfer.TransferConfig(multipart_threshold=1))
        theirs.put_object(Bucket="old", Key=changed, Body=b"other" + read(theirs, "old", changed)[5:])
        wait_for("it is replaced", lambda: changed not in keys_in(theirs, "old"))
        self.assertIn(copied, keys_in(theirs, "old"))
        self.assert_readable(self.first)

    def test_another_cluster_in_the_same_folder_is_noticed(self) -> None:
        self.move_two_objects()
        self.assertNotIn("tier_folder_shared", self.conditions(self.first))
        foreign = f"{self.folder_of(self.first)}/3/7.1-00000000000000aa"
        self.server.s3().put_object(Bucket="old", Key=foreign)
        wait_for("status tells", lambda: "tier_folder_shared" in self.conditions(self.first))
        self.server.s3().delete_object(Bucket="old", Key=foreign)
        wait_for("the notice ends", lambda: "tier_folder_shared" not in self.conditions(self.first))

    def test_unused_objects_are_those_that_neither_site_needs(self) -> None:
        self.move_two_objects()
        first, second = self.folder_of(self.first), self.folder_of(self.second)
        self.assertNotEqual(first, second)

        def unused(*flags: str) -> list[str]:
            return self.admin(self.second, "tier", "unused", "OLD", *flags).split()

        stray = f"{second}/3/7.1-00000000000000aa"
        for key in (stray, f"{second}/notes.txt"):
            self.server.s3().put_object(Bucket="old", Key=key)
        self.assertEqual((unused(), unused("--folder", first)), ([stray], []))
        self.first.nodes[0].kill()
        self.site(self.second, "promote")
        self.refused(self.drumlin(self.second, "admin", "tier", "unused", "OLD", "--folder", first), "cannot tell")
        self.site(self.second, "detach")
        self.start_node(self.first)
        self.assertEqual(unused("--folder", first), [])
        self.first.nodes[0].kill()
        listed = unused("--folder", first)
        self.assertEqual(len(listed), 2)
        for key in listed:
            self.server.s3().delete_object(Bucket="old", Key=key)
        self.assert_readable(self.second)
        self.refused(self.drumlin(self.second, "admin", "tier", "unused", "OLD", "--folder", ".."), "32 hexadecimal")

    def test_parts_move_once_no_other_version_shares_them(self) -> None:
        self.start_with_tier()
        s3 = self.first.s3()
        s3.put_bucket_versioning(Bucket="data", VersioningConfiguration={"Status": "Enabled"})
        earlier = s3.put_object(Bucket="data", Key="log", Body=content(1))["VersionId"]
        s3.put_object(Bucket="data", Key="log", Body=content(2), WriteOffsetBytes=3 * MIB)
        self.move_to("OLD")
        self.await_stored(self.first, "OLD", 1)
        s3.delete_object(Bucket="data", Key="log", VersionId=earlier)
        self.await_stored(self.first, "OLD", 2)
        self.assertTrue(read(s3, "data", "log") == content(1) + content(2))


if __name__ == "__main__":
    unittest.main(verbosity=2)
