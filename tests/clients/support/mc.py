"""A cluster under `mc admin`."""

import hashlib
import http.client
import json
import pathlib
import tempfile
import typing

import botocore.auth
import botocore.awsrequest
import botocore.credentials
from support.api import Json
from support.minio import Mc
from support.tenants import User, WithTenants, policy_of, unique

SECRET = "a-secret"


class WithMc(WithTenants):
    """The alias `d` has root's key."""

    TLS = False
    directory: pathlib.Path
    mc: Mc
    root: User

    @classmethod
    def setUpClass(cls) -> None:
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.SETTINGS = {"audit.file": str(cls.directory / "audit.log")}
        super().setUpClass()
        keys = cls.world.cluster.keys
        cls.root = User("root", (keys["access_key"], keys["secret_key"]), "")
        cls.mc = Mc(cls.directory / "mc")
        cls.mc.alias("d", cls.world.nodes[0].s3, *cls.root.key)

    def admin(self, *arguments: str) -> list[Json]:
        return self.mc.json("admin", *arguments)

    def refused(self, words: str, *arguments: str) -> None:
        done = self.mc.run("admin", *arguments)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(words, done.stderr)

    def alias(self, user: User) -> str:
        name = unique("alias")
        self.mc.alias(name, self.world.nodes[0].s3, *user.key)
        return name

    def add_user(self, alias: str = "d") -> User:
        name = unique("user")
        self.admin("user", "add", alias, name, SECRET)
        return User(name, (name, SECRET), "")

    def policy_file(self, *statements: Json) -> str:
        path = self.directory / unique("policy")
        path.write_text(json.dumps(policy_of(*statements)))
        return str(path)

    def request(self, user: User, method: str, command: str, body: bytes = b"",
                signed_body: bytes | None = None) -> tuple[int, typing.Any]:
        """Signed as MinIO's admin SDKs do it. The answer must not be encrypted."""
        node = self.world.nodes[0]
        path = "/minio/admin/v3/" + command
        digest = hashlib.sha256(body if signed_body is None else signed_body).hexdigest()
        request = botocore.awsrequest.AWSRequest(method, node.s3 + path, {"X-Amz-Content-SHA256": digest})
        botocore.auth.SigV4Auth(botocore.credentials.Credentials(*user.key), "s3", "").add_auth(request)
        connection = http.client.HTTPConnection("127.0.0.1", node.s3_port, timeout=60)
        try:
            connection.request(method, path, body, {**request.headers, "User-Agent": "MinIO (Linux) minio-py/7"})
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "null")
        finally:
            connection.close()
