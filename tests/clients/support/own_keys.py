"""Users who create access keys for themselves."""

import json
import typing

import botocore.config
import botocore.exceptions
from support.api import Json
from support.sessions import JSON_TYPE, SESSION_COOKIE, send
from support.tenants import User, WithTenants, allow
from support.users import Client
from support.world import REGION, new_client

OWN_KEYS = allow("admin:ManageOwnKeys")


class WithKeys(WithTenants):
    def new_key(self, by: User | None, target: str = "/v1/keys", **fields: str) -> User:
        made = self.expect(201, by, "POST", target, fields)
        self.spread()
        return User(made["user"], (made["access_key"], made["secret_key"]), "")

    def keys_of(self, user: User, node: int = 0) -> dict[str, Json]:
        return {key["access_key"]: key for key in self.expect(200, user, "GET", "/v1/keys", node=node)["keys"]}

    def shared_bucket(self) -> str:
        bucket = self.new_bucket(self.s3)
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"data")
        return bucket

    def rights(self, s3: Client, bucket: str) -> str:
        """"r" and "w", as far as they are allowed."""
        out = ""
        for letter, call in (("r", s3.get_object), ("w", s3.put_object)):
            try:
                call(Bucket=bucket, Key="k")
                out += letter
            except botocore.exceptions.ClientError as error:
                self.assertEqual(error.response["ResponseMetadata"]["HTTPStatusCode"], 403)
        return out

    def temporary(self, user: User, **more: typing.Any) -> Json:
        more.setdefault("RoleArn", "arn:aws:iam::000000000000:role/any")
        answer: Json = self.client(user, service="sts").assume_role(RoleSessionName="job", **more)["Credentials"]
        return answer

    def client_with(self, keys: Json) -> Client:
        return new_client("s3", endpoint_url=self.world.nodes[0].s3, region_name=REGION,
                          aws_access_key_id=keys["AccessKeyId"], aws_secret_access_key=keys["SecretAccessKey"],
                          aws_session_token=keys["SessionToken"], verify=self.world.cluster.ca,
                          config=botocore.config.Config(retries={"total_max_attempts": 1, "mode": "standard"}))

    def derive_all(self, user: User, bucket: str) -> typing.Callable[[], set[str]]:
        """Issues a cookie, a temporary key and a link. The result names those that can read the object."""
        api, trust = self.world.nodes[0].api, self.world.cluster.trust()
        signed_in = send("POST", api + "/v1/session", JSON_TYPE,
                         json.dumps({"access_key": user.key[0], "secret_key": user.key[1]}).encode(), trust)
        cookie = {"Cookie": f"{SESSION_COOKIE}={signed_in.cookies()[SESSION_COOKIE].value}"}
        temporary = self.client_with(self.temporary(user))
        link = self.expect(200, user, "POST", f"/v1/links?bucket={bucket}&key=k")["url"]

        def working() -> set[str]:
            reads = {"cookie": send("GET", f"{api}/v1/s3/{bucket}/k", cookie, None, trust).status == 200,
                     "temporary": "r" in self.rights(temporary, bucket),
                     "link": send("GET", link, None, None, trust).status == 200}
            return {name for name, works in reads.items() if works}
        self.assertEqual(len(working()), 3)
        return working
