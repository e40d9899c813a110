"""The changes of docs/SECRETS.md on real nodes, while clients go on."""

import collections
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import threading
import typing
import unittest
import unittest.mock
import urllib.parse
from collections.abc import Callable, Iterator

import botocore.config
import botocore.exceptions
from support.api import Json, basic
from support.health import conditions, probe
from support.minio import MC, Mc
from support.oidc import Provider
from support.sessions import Headers, WithSessions, send
from support.sso import WithProvider
from support.world import REGION, cluster, new_client

from growing import PATIENCE_S, JoinedNode, admin, await_rest, join, token, wait_until  # isort: skip

Key = tuple[str, ...]  # access key, secret key, and maybe a session token
NEW_SECRET = "the-new-secret-of-the-cluster"
NEW_ROOT = ("ROOTAFTERTHECHANGE", "the-new-secret-key-of-root")
FEW_SHARDS = {"cluster.shards": "8"}


def client_of(node: cluster.Node, key: Key, service: str = "s3") -> typing.Any:
    """It tries each request once."""
    config = botocore.config.Config(retries={"total_max_attempts": 1}, read_timeout=60, s3={"addressing_style": "path"})
    return new_client(service, endpoint_url=node.s3, region_name=REGION, aws_access_key_id=key[0],
                      aws_secret_access_key=key[1], aws_session_token=key[2] if key[2:] else None, config=config)


class Load:
    """Two clients behind a load balancer. Each writes through one node, and reads and lists through the next."""

    def __init__(self, nodes: list[cluster.Node], key: Key) -> None:
        self.nodes, self.key = list(nodes), key
        self.lock = threading.Condition()
        self.away: set[int] = set()
        self.busy: collections.Counter[int] = collections.Counter()
        self.turns = itertools.count()
        self.clients: dict[tuple[int, Key], typing.Any] = {}
        self.written: dict[str, bytes] = {}
        self.errors: list[str] = []
        self.stopped = threading.Event()
        self.call("create_bucket")
        self.threads = [threading.Thread(target=self.work, args=(name,)) for name in "ab"]
        for thread in self.threads:
            thread.start()

    def call(self, operation: str, **parameters: typing.Any) -> typing.Any:
        with self.lock:
            usable = [each for each in self.nodes if each.id not in self.away]
            node = usable[next(self.turns) % len(usable)]
            self.busy[node.id] += 1
            if (node.id, self.key) not in self.clients:
                self.clients[node.id, self.key] = client_of(node, self.key)
            client = self.clients[node.id, self.key]
        try:
            answer = getattr(client, operation)(Bucket="load", **parameters)
            return answer["Body"].read() if operation == "get_object" else answer
        finally:
            with self.lock:
                self.busy[node.id] -= 1
                self.lock.notify_all()

    def work(self, name: str) -> None:
        page: Json = {}
        for number in itertools.count():
            if self.stopped.wait(0.02):
                return
            key, body = f"{name}-{number % 20:02}", os.urandom(3000)
            try:
                self.call("put_object", Key=key, Body=body)
                self.written[key] = body
                if self.call("get_object", Key=key) != body:
                    self.errors.append(f"{key} has other bytes than were written")
                following = self.call("list_objects_v2", MaxKeys=2, **page).get("NextContinuationToken")
                page = {"ContinuationToken": following} if following else {}
            except (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError) as error:
                self.errors.append(f"{key}: {error}")

    @contextlib.contextmanager
    def without(self, node: cluster.Node) -> Iterator[None]:
        with self.lock:
            self.away.add(node.id)
            self.lock.wait_for(lambda: self.busy[node.id] == 0)
        yield
        with self.lock:
            self.away.remove(node.id)
        self.await_requests()

    def await_requests(self) -> None:
        first = next(self.turns)
        before = dict(self.written)
        wait_until("the clients go on", lambda: bool(self.errors) or (
            self.written != before and next(self.turns) > first + 20))

    def stop(self) -> None:
        self.stopped.set()
        for thread in self.threads:
            thread.join()


class WithRestarts(WithSessions):
    """Each class has one test, because it changes its cluster for good."""

    NODES = 3
    TLS = False
    SETTINGS = FEW_SHARDS
    load: Load | None = None

    def start_load(self, key: Key) -> Load:
        self.load = Load(self.world.nodes, key)
        self.addCleanup(self.load.stop)
        return self.load

    def check_load(self) -> None:
        assert self.load
        load, self.load = self.load, None
        load.stop()
        self.assertEqual(load.errors, [])
        self.assertGreater(len(load.written), 10)
        for key, body in load.written.items():
            self.assertEqual(load.call("get_object", Key=key), body)

    def configure(self, node: cluster.Node, settings: dict[str, str]) -> None:
        """The settings of the first start, and these."""
        if isinstance(node, JoinedNode):
            node.flags = [word for name, value in settings.items() for word in ("--set", f"{name}={value}")]
            return
        with unittest.mock.patch.dict(node.cluster.settings, settings):
            node.write_config()

    def stop(self, node: cluster.Node) -> None:
        node.signal(signal.SIGTERM)
        self.assertTrue(node.wait_dead(PATIENCE_S))

    def start(self, node: cluster.Node, settings: dict[str, str]) -> None:
        self.configure(node, settings)
        node.start()
        self.world.cluster.wait_ready(PATIENCE_S, [node])
        wait_until(f"node {node.id} catches up", lambda: probe(node, "/health/caught-up")[0] == 200)

    def restart(self, settings: dict[str, str], *nodes: cluster.Node) -> None:
        """One at a time, as the manual says."""
        for node in nodes:
            with self.load.without(node) if self.load else contextlib.nullcontext():
                if self.load:
                    admin(node, "can-stop", "--wait")
                self.stop(node)
                self.start(node, settings)

    def await_condition(self, node: cluster.Node, name: str, words: str | None) -> None:
        """None: until it is gone."""
        said = ""

        def holds() -> bool:
            nonlocal said
            found = conditions(node)
            said = json.dumps(found.get(name))
            return node.ready() and (name not in found if words is None else words in said)

        try:
            wait_until(f"node {node.id} reports {name}: {words}", holds)
        except AssertionError as error:
            raise AssertionError(f"{error}, but {said}") from error

    def await_log(self, node: cluster.Node, words: str) -> None:
        wait_until(f"node {node.id} logs: {words}", lambda: words in node.log_tail(10000))

    def assert_exits(self, command: list[str], words: str) -> None:
        done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(words, done.stderr)

    def assert_no_join(self, member: cluster.Node, words: str, *flags: str) -> None:
        port = cluster.free_port()
        self.assert_exits([member.binary, "server", "--data", f"{self.world.directory}/joins-{port}", "--port",
                           str(port), "--join", f"{cluster.HOST}:{member.peer_port}", *flags], words)

    def assert_kept_secret(self, *secrets: str) -> None:
        bundle = pathlib.Path(self.world.directory, "bundle.json")
        said = admin(self.world.nodes[0], "doctor", "--bundle", bundle, check=False).stdout + bundle.read_text()
        bundle.unlink()
        said += "".join(node.log_tail(10000) for node in self.world.nodes)
        for secret in secrets:
            self.assertNotIn(secret, said)

    def works(self, key: Key) -> list[bool]:
        """On each node, and on both of its ports alike."""
        out = []
        for node in self.world.nodes:
            headers = {"Authorization": basic((key[0], key[1]))}
            if key[2:]:
                headers["x-amz-security-token"] = key[2]
            out.append(send("GET", node.api + "/v1/session", headers).status == 200)
            try:
                client_of(node, key).list_buckets()
                self.assertTrue(out[-1])
            except botocore.exceptions.ClientError as error:
                self.assertFalse(out[-1], error)
        return out

    def temporary_key(self, key: Key, node: int = 0) -> Key:
        got = client_of(self.world.nodes[node], key, "sts").get_session_token()["Credentials"]
        return got["AccessKeyId"], got["SecretAccessKey"], got["SessionToken"]


STEP_1 = {"cluster.new_secret": NEW_SECRET}
STEP_2 = {"cluster.secret": NEW_SECRET}
CHANGING = "cluster_secret_changing"
EVERYWHERE, NOWHERE = [True] * 3, [False] * 3


class Founders(WithRestarts):
    def test_the_secret_is_changed_under_load_and_the_old_one_admits_no_node(self) -> None:
        first, second, third = self.world.nodes
        old = self.world.cluster.keys["cluster_secret"]
        self.stop(first)
        earlier = shutil.copytree(first.data, first.data + "-earlier")
        self.start(first, {})
        self.start_load(self.root_key())
        self.restart(STEP_1, first)
        self.await_condition(third, CHANGING, "step 1 of 2 on nodes 2, 3")
        self.restart({"cluster.new_secret": NEW_SECRET + "-mistyped"}, second)
        self.await_condition(third, CHANGING, "the new one differs between node 1 and node 2")
        self.restart(STEP_1, second, third)
        self.await_condition(first, CHANGING, "step 2 of 2 on nodes 1, 2, 3")
        self.assert_kept_secret(old, NEW_SECRET)
        self.restart(STEP_2, first, second)
        self.await_condition(first, CHANGING, "the old one still works on node 3")
        self.restart(STEP_2, third)
        self.await_condition(first, CHANGING, None)
        self.check_load()

        self.stop(third)
        salvage = admin(third, "salvage", "--from", earlier, "--dry-run", check=False)
        self.assertEqual((salvage.returncode, salvage.stderr), (0, ""), salvage.stdout)
        self.configure(third, {})
        self.assert_exits(third.command(), "belongs to another cluster")
        shutil.rmtree(third.data)
        self.assert_exits(third.command(), "If the secret was changed")
        self.assert_no_join(first, "cluster.secret is not that of this cluster", "--set", f"cluster.secret={old}")


class FoundersWithRegistry(WithRestarts):
    """The cluster's id is then fixed, and derives from the old secret."""

    def test_a_node_is_down_during_the_change_and_another_loses_its_disk(self) -> None:
        first, second, third = self.world.nodes
        bucket, unused = self.bucket(), token(first)
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"content")
        self.stop(third)
        self.restart(STEP_1, first, second)
        self.await_condition(first, CHANGING, "there is no answer from node 3")
        self.restart(STEP_2, first, second)
        self.assert_no_join(first, "is older than its secrets", "--token", unused)

        third.start()
        self.await_log(third, "cluster.secret differs between the two nodes. If it was changed")
        self.assertFalse(third.ready())
        self.stop(third)
        self.start(third, STEP_1)
        self.await_condition(first, CHANGING, "step 2 of 2 on node 3")
        self.restart(STEP_2, third)

        admin(second, "can-stop", "--wait")
        self.stop(second)
        shutil.rmtree(second.data)
        wait_until("node 2 is down", lambda: admin(first, "replace", 2, "--dry-run", check=False).returncode == 0)
        with subprocess.Popen([first.binary, "admin", "replace", "2", "--config", first.config],
                              stdout=subprocess.DEVNULL) as replacing:
            try:
                for node in (first, third):
                    self.await_log(node, "an operator has replaced a peer's disk")
                self.start(second, STEP_2)
                self.assertEqual(replacing.wait(PATIENCE_S), 0)
            finally:
                replacing.kill()
        self.assertEqual(self.world.s3(1).get_object(Bucket=bucket, Key="k")["Body"].read(), b"content")


class Joined(WithRestarts):
    NODES = 1

    def test_nodes_that_joined_by_token_keep_the_new_secrets_and_forget_the_old(self) -> None:
        founder, old_root = self.world.nodes[0], self.root_key()
        old = self.world.cluster.keys["cluster_secret"]
        owner = self.s3.list_buckets()["Owner"]["ID"]
        second = join(self.world.cluster, founder)
        join(self.world.cluster, founder)
        await_rest(founder, 3)
        first_key = {"auth.first_access_key": old_root[0]}
        load = self.start_load(old_root)
        self.restart({**STEP_1, **first_key, "auth.new_access_key": NEW_ROOT[0], "auth.new_secret_key": NEW_ROOT[1]},
                     *self.world.nodes)
        load.key = NEW_ROOT
        self.restart({**STEP_2, "auth.access_key": NEW_ROOT[0], "auth.secret_key": NEW_ROOT[1]}, *self.world.nodes)
        self.await_log(second, "the data directory now has the secrets of the configuration")
        self.restart({}, second)
        self.check_load()
        self.assertEqual((self.works(NEW_ROOT), self.works(old_root)), (EVERYWHERE, NOWHERE))
        for name in ("keys.json", "node-1.toml", "aws-credentials", "node-1/superblock"):
            kept = pathlib.Path(second.data, name).read_bytes()
            self.assertIn(NEW_ROOT[1].encode(), kept, name)
            self.assertNotIn(old_root[1].encode(), kept, name)
            self.assertNotIn(old.encode(), kept, name)

        late = join(self.world.cluster, second)
        for node in self.world.nodes:
            self.assertEqual(client_of(node, NEW_ROOT).list_buckets()["Owner"]["ID"], owner)

        # As if it had missed the change, and then got the new key without step 1.
        keys = pathlib.Path(late.data, "keys.json")
        keys.write_text(keys.read_text().replace(NEW_ROOT[1], old_root[1]))
        self.restart({"auth.access_key": NEW_ROOT[0], "auth.secret_key": NEW_ROOT[1]}, late)
        wait_until("keys.json has the new key", lambda: NEW_ROOT[1] in keys.read_text())


class RootKey(WithRestarts):
    def credentials_of(self, key: Key) -> Callable[[], list[bool]]:
        """Issues a temporary key, a cookie and a link. The result says whether each works on all nodes."""
        temporary, session = self.temporary_key(key), self.sign_in((key[0], key[1]))
        link = self.link(session)

        def changes(node: cluster.Node) -> bool:
            return send("PUT", node.api + "/v1/s3/of-user/other", session, b"").status == 200

        return lambda: [self.works(temporary) == EVERYWHERE, all(map(changes, self.world.nodes)), self.reads(link)]

    def link(self, session: Headers) -> str:
        return str(self.ask(200, "POST", "/v1/links?bucket=of-user&key=k", session).json()["url"])

    def reads(self, link: str) -> bool:
        parts = urllib.parse.urlsplit(link)
        return all(send("GET", f"{node.s3}{parts.path}?{parts.query}", {"Host": parts.netloc}).body == b"content"
                   for node in self.world.nodes)

    def test_both_halves_are_changed_under_load(self) -> None:
        first, second, third = self.world.nodes
        old, user = self.root_key(), self.new_user("reader")
        client_of(first, user).create_bucket(Bucket="of-user")
        client_of(first, user).put_object(Bucket="of-user", Key="k", Body=b"content")
        owner, bucket = self.s3.list_buckets()["Owner"]["ID"], self.bucket()
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Deny", "Principal": {"CanonicalUser": owner}, "Action": "s3:PutObject",
             "Resource": f"arn:aws:s3:::{bucket}/*"}]}))
        earlier, earlier_cookie = self.credentials_of(user), self.sign_in(user)
        step_1 = {"auth.new_access_key": NEW_ROOT[0], "auth.new_secret_key": NEW_ROOT[1]}
        self.configure(first, step_1)
        self.assert_exits(first.command(), "would change root's owner ID")
        self.configure(first, {})
        step_1["auth.first_access_key"] = old[0]

        load = self.start_load(old)
        self.restart(step_1, first)
        self.await_condition(second, "root_key_changing", "step 1 of 2 on nodes 2, 3")
        self.assertEqual(self.works(NEW_ROOT), [True, False, False])
        self.assertEqual(self.credentials_of(user)(), EVERYWHERE)
        self.restart(step_1, second, third)
        self.await_condition(first, "root_key_changing", "step 2 of 2 on nodes 1, 2, 3")
        self.assertEqual((self.works(old), self.works(NEW_ROOT), earlier()), (EVERYWHERE,) * 3)
        self.assert_kept_secret(old[1], *NEW_ROOT)
        for name in (old[0], NEW_ROOT[0]):
            self.as_root(409, "POST", "/v1/users/reader/keys", {"access_key": name, "secret_key": "long enough"})
        later, of_old_root, of_new_root = map(self.credentials_of, (user, old, NEW_ROOT))
        exchanged = self.link(earlier_cookie)
        self.assertEqual((later(), of_old_root(), of_new_root(), self.reads(exchanged)), (*[EVERYWHERE] * 3, True))

        load.key = NEW_ROOT
        for node in self.world.nodes:
            self.restart({"auth.access_key": NEW_ROOT[0], "auth.secret_key": NEW_ROOT[1]}, node)
            self.assertEqual(later(), EVERYWHERE)
        self.await_condition(first, "root_key_changing", None)
        self.check_load()
        self.assertEqual((self.works(NEW_ROOT), self.works(user), of_new_root()), (EVERYWHERE,) * 3)
        self.assertEqual((self.works(old), earlier(), of_old_root(), self.reads(exchanged)), (*[NOWHERE] * 3, False))
        for node in self.world.nodes:
            root = client_of(node, NEW_ROOT)
            root.head_bucket(Bucket=bucket, ExpectedBucketOwner=owner)
            self.assert_error("AccessDenied", 403, root.put_object, Bucket=bucket, Key="k")

        # As on a new disk, which does not know the first key.
        self.stop(third)
        os.remove(os.path.join(third.data, "rotation"))
        third.start()
        wait_until("the node says why it is not ready",
                   lambda: "auth.first_access_key" in probe(third, "/health/ready")[1])


class RootSecretOnly(WithRestarts, WithProvider):
    NODES = 1

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider())
        cls.SETTINGS = FEW_SHARDS | cls.provider.settings()
        super().setUpClass()

    def finish(self, begun: tuple[str, Headers]) -> Headers:
        return self.session_of(self.ask(302, "GET", self.log_in(begun[0], "admin"), begun[1]))

    def test_one_access_key_has_two_secrets_and_sign_ins_go_on(self) -> None:
        node, old = self.world.nodes[0], self.root_key()
        new = (old[0], NEW_ROOT[1])
        begun = self.begin()
        self.restart({"auth.new_secret_key": new[1]}, node)
        self.finish(begun)
        wrong = (old[0], "neither of them")
        self.assertEqual([self.works(key) for key in (old, new, wrong)], [[True], [True], [False]])
        self.post_key(401, wrong)
        for key in (old, new):
            client = client_of(node, key)
            link = client.generate_presigned_url("get_object", {"Bucket": "shared", "Key": "k"})
            self.assertEqual(send("GET", link).body, b"content")
            client_of(node, key, "iam").list_users()
            if os.access(MC, os.X_OK):  # its bodies are encrypted with the secret
                mc = Mc(pathlib.Path(self.world.directory, "mc"))
                mc.alias("d", node.s3, *key)
                mc.json("admin", "user", "add", "d", "by-mc", "a-long-secret")
        of_old, of_new, cookie = self.temporary_key(old), self.temporary_key(new), self.sign_in(new)
        self.assertEqual((self.works(of_old), self.works(of_new)), ([True], [True]))
        begun, signed_in = self.begin(), self.finish(self.begin())

        self.restart({"auth.secret_key": new[1]}, node)
        self.assertEqual([self.works(key) for key in (old, of_old, new, of_new)], [[False], [False], [True], [True]])
        for session in (cookie, signed_in, self.finish(begun)):
            self.ask(200, "GET", "/v1/session", session)


class RootKeyInAnOutage(WithRestarts):
    NODES = 2

    def test_the_new_key_does_not_wait_for_shard_0(self) -> None:
        first, second = self.world.nodes
        # A request that waited would outlast the client's patience.
        self.restart({"auth.new_access_key": NEW_ROOT[0], "auth.new_secret_key": NEW_ROOT[1],
                      "auth.first_access_key": self.root_key()[0], "limits.request_timeout_ms": "60000"}, first)
        self.stop(second)
        self.stop(first)
        first.start()
        wait_until("the node answers", lambda: probe(first, "/health/live")[0] == 200)
        self.assertEqual(send("GET", first.api + "/v1/status", {"Authorization": basic(NEW_ROOT)}).status, 200)


class RootAccessKeyOnly(WithRestarts):
    NODES = 1

    def test_a_users_key_of_the_same_name_is_reported_and_goes_on_working(self) -> None:
        node, old = self.world.nodes[0], self.root_key()
        new, of_user = (NEW_ROOT[0], old[1]), (NEW_ROOT[0], "the secret of a user")
        other = self.new_user("namesake")
        self.as_root(201, "POST", "/v1/users/namesake/keys", {"access_key": of_user[0], "secret_key": of_user[1]})
        issued = [self.temporary_key(key) for key in (other, of_user, old)]
        self.stop(node)
        self.configure(node, {"auth.new_access_key": new[0], "auth.first_access_key": "mistyped"})
        self.assert_exits(node.command(), "auth.first_access_key is not the access key")
        self.start(node, {"auth.new_access_key": new[0], "auth.first_access_key": old[0]})
        self.await_condition(node, "root_key_changing", "a user has a key named like auth.new_access_key")
        self.assertEqual((self.works(of_user), self.works(new)), ([True], [False]))
        self.as_root(204, "DELETE", f"/v1/keys/{of_user[0]}")
        self.await_condition(node, "root_key_changing", "step 2 of 2")
        self.restart({"auth.access_key": new[0]}, node)
        self.assertEqual([self.works(key) for key in (new, old, *issued)], [[True], [False], [True], [False], [False]])


if __name__ == "__main__":
    unittest.main()
