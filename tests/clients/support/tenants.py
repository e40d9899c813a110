"""Tenants, and users with policies, that root creates through the API."""

import dataclasses
import json
import os
import typing
import urllib.parse

import botocore.config
from support.api import Json, call_api
from support.program import run_drumlin
from support.users import Client
from support.world import REGION, WorldTest, new_client


@dataclasses.dataclass
class User:
    name: str
    key: tuple[str, str]
    owner_id: str


def unique(stem: str) -> str:
    return f"{stem}-{os.urandom(4).hex()}"


def quoted(name: str) -> str:
    """A name as one segment of a path."""
    return urllib.parse.quote(name, safe="")


def allow(*actions: str, **more: typing.Any) -> Json:
    return {"Effect": "Allow", "Action": list(actions), "Resource": "*", **more}


def policy_of(*statements: Json) -> Json:
    return {"Version": "2012-10-17", "Statement": list(statements)}


class WithTenants(WorldTest):
    """Where a user is None, root acts."""

    def send(self, user: User | None, method: str, target: str, body: bytes | Json | None = None,
             node: int = 0) -> tuple[int, bytes]:
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        return call_api(self.world, method, target, data, user.key if user else None, node)

    def expect(self, status: int, user: User | None, method: str, target: str, body: bytes | Json | None = None,
               node: int = 0) -> Json:
        """The answer, if it is a JSON object."""
        got, answer = self.send(user, method, target, body, node)
        self.assertEqual(got, status, f"{method} {target}: {answer!r}")
        return json.loads(answer) if answer.startswith(b"{") else {}

    def status_of(self, user: User | None, request: str) -> int:
        """`request`: "METHOD TARGET"."""
        method, target = request.split()
        return self.send(user, method, target)[0]

    def spread(self) -> None:
        """Listing makes a node read the table of users, which it otherwise does within a second."""
        for node in range(self.NODES):
            self.expect(200, None, "GET", "/v1/tenants", node=node)

    def new_tenant(self, stem: str = "tenant") -> str:
        name = unique(stem)
        self.expect(201, None, "POST", "/v1/tenants", {"name": name})
        return name

    def new_user(self, name: str, *policies: str | Json, by: User | None = None) -> User:
        """`policies`: names, or statements that become one policy each."""
        made = self.expect(201, by, "POST", "/v1/users", {"name": name})
        path = "/v1/users/" + quoted(made["name"])
        key = self.expect(201, by, "POST", path + "/keys")
        for number, policy in enumerate(policies):
            if not isinstance(policy, str):
                stored = f"{made['name']}-{number}"
                self.expect(204, by, "PUT", "/v1/policies/" + quoted(stored), policy_of(policy))
                policy = stored
            self.expect(204, by, "PUT", f"{path}/policies/{quoted(policy)}")
        self.spread()
        return User(made["name"], (key["access_key"], key["secret_key"]), made["owner_id"])

    def client(self, user: User, node: int = 0, service: str = "s3") -> Client:
        """It does not retry."""
        return new_client(
            service, endpoint_url=self.world.nodes[node].s3, region_name=REGION, aws_access_key_id=user.key[0],
            aws_secret_access_key=user.key[1], verify=self.world.cluster.ca,
            config=botocore.config.Config(retries={"total_max_attempts": 1, "mode": "standard"},
                                          s3={"addressing_style": "path"}))

    def new_bucket(self, s3: Client, stem: str = "bucket") -> str:
        name = unique(stem)
        s3.create_bucket(Bucket=name)
        return name

    def drumlin(self, user: User | None, *arguments: str, code: int = 0) -> str:
        """A user's command has no configuration file, which would hold root's key."""
        node = self.world.nodes[0]
        flags = ["--port", str(node.s3_port)] if user else ["--config", node.config]
        if user and self.world.cluster.ca:
            flags += ["--ca", self.world.cluster.ca]
        key = {"DRUMLIN_AUTH_ACCESS_KEY": user.key[0], "DRUMLIN_AUTH_SECRET_KEY": user.key[1]} if user else {}
        done = run_drumlin(*arguments, *flags, env={**os.environ, **key})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr
