"""Clients of several users of one cluster: alice, bob, and one without credentials."""

import os
import re
import time
import typing

import botocore
import botocore.config
from support.program import run_drumlin
from support.world import REGION, WorldTest, new_client

Client = typing.Any


class WithUsers(WorldTest):
    """Each test has a new bucket of alice's in self.name."""

    keys: typing.ClassVar[dict[str, tuple[str, str]]]

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        cls.keys = {}  # each class has a cluster of its own

    def setUp(self) -> None:
        super().setUp()
        if not self.keys:
            for user in ("alice", "bob"):
                self.admin("users", "create", user)
                out = self.admin("keys", "create", user)
                self.keys[user] = typing.cast(tuple[str, str], tuple(re.findall(r"_key +(\S+)", out)))
            time.sleep(1)  # then all nodes know the keys
        self.alice, self.bob, self.anyone = self.client("alice"), self.client("bob"), self.client(None)
        self.root = self.world.s3()
        self.name = "p-" + os.urandom(4).hex()
        self.alice.create_bucket(Bucket=self.name)

    def admin(self, *arguments: str) -> str:
        return run_drumlin("admin", *arguments, node=self.world.nodes[0], check=True).stdout

    def client(self, user: str | None, node: int = 0, tries: int = 3) -> Client:
        key = self.keys[user] if user else (None, None)
        signature = "s3v4" if user else botocore.UNSIGNED
        return new_client(
            "s3", endpoint_url=self.world.nodes[node].s3, region_name=REGION, aws_access_key_id=key[0],
            aws_secret_access_key=key[1], verify=self.world.cluster.ca,
            config=botocore.config.Config(retries={"total_max_attempts": tries, "mode": "standard"},
                                          s3={"addressing_style": "path"}, signature_version=signature))

    def denied(self, call: typing.Callable[..., typing.Any], **parameters: typing.Any) -> None:
        head = call.__name__.startswith("head")
        self.assert_error("403" if head else "AccessDenied", 403, call, **{"Bucket": self.name, **parameters})

    def read(self, client: Client, key: str) -> bytes:
        return client.get_object(Bucket=self.name, Key=key)["Body"].read()
