"""Draws MinIO's policies, groups, users and service accounts, and requests for them, from a seed."""

import base64
import dataclasses
import datetime
import hashlib
import random
import urllib.parse

from support.minio import ROOT_USER, Json

SECRET = "a-secret-of-all"
BUCKETS = ("data", "data2", "logs")
VERSIONED = "data2"
# By key, their tags. No request changes an object that another one reads.
OBJECTS = {"top": "", "dir/": "", "dir/a": "team=red", "dir/b.txt": "team=blue&level=1", "secret/a": "team=red",
           "home/user1/a": "", "home/user2/a": "level=1"}
MISSING = ("none", "dir/none", "secret/", "home/user1/none")
WRITTEN = ("new", "new/", "dir/new", "dir/c.txt", "secret/new", "home/user1/new", "home/user2/new")
RETAGGED = "dir/retagged"

ACTIONS = ["s3:" + name for name in """
    AbortMultipartUpload CreateBucket DeleteBucket DeleteBucketPolicy DeleteObject DeleteObjectTagging
    DeleteObjectVersion GetBucketLocation GetBucketPolicy GetBucketTagging GetBucketVersioning
    GetLifecycleConfiguration GetObject GetObjectLegalHold GetObjectTagging GetObjectVersion GetObjectVersionTagging
    ListAllMyBuckets ListBucket ListBucketMultipartUploads ListBucketVersions ListMultipartUploadParts
    PutBucketTagging PutObject PutObjectTagging PutObjectVersionTagging""".split()]
USUAL_ACTIONS = ["s3:GetObject", "s3:PutObject", "s3:ListBucket", "s3:DeleteObject", "s3:GetBucketLocation"]
ACTION_PATTERNS = ["s3:Get*", "s3:Put*", "s3:List*", "s3:Delete*", "s3:*Object", "s3:GetObject*", "s3:*Tagging",
                   "s3:?etObject", "s3:*Version*", "s3:*l*", "s3:*Bucket*"]
USUAL_RESOURCES = ["*", "*", "data", "data/*", "data/*", "data2", "data2/*", "logs/*", "data*"]
RESOURCES = ["data/", "data/dir", "data/dir/", "data/dir*", "data/dir/*", "data2/dir/*", "data/new", "data/secret",
             "*/secret/*", "*/*", "*a", "*s", "dat?", "data?", "dat?/*", "d*2/*", "*.txt", "data*/*", "data/*/a",
             "data/dir/?", "*/", "*/dir/*", "data/top", "?*", "data2/new", "data/home/${aws:username}/*",
             "*/home/${aws:userid}/*", "*/home/${aws:UserName}/*", "data/${jwt:sub}/*"]

# The values that policies compare with. MinIO accepts the second group only with the listed actions, or "s3:*".
COMMON_KEYS = {
    "aws:Referer": ["", "http://a.example/", "http://*", "HTTP://A.EXAMPLE/", "*"],
    "aws:UserAgent": ["", "agent/1", "agent*", "*"],
    "aws:username": ["user1", "user2", "user?", "USER1", ROOT_USER],
    "aws:userid": ["user1", "user1*", "${aws:username}"],
    "aws:principaltype": ["User", "AssumedRole"],
    "aws:groups": ["group1"],
    "jwt:email": ["a@example.com"],
    "s3:authType": ["REST-HEADER", "REST-QUERY-STRING"],
    "s3:signatureversion": ["AWS4-HMAC-SHA256", "AWS"],
    "s3:x-amz-content-sha256": ["UNSIGNED-PAYLOAD"],
    "s3:LocationConstraint": ["us-east-1"],
}
LISTS = ["s3:ListBucket", "s3:ListBucketVersions"]
TAGGED = ["s3:GetObject", "s3:GetObjectTagging", "s3:PutObjectTagging", "s3:DeleteObjectTagging"]
TAGGING = ["s3:PutObject", "s3:PutObjectTagging"]
OTHER_KEYS = {
    "s3:prefix": (LISTS, ["", "dir/", "dir/*", "home/${aws:username}/*", "secret*", "*"]),
    "s3:delimiter": (LISTS, ["", "/"]),
    "s3:max-keys": (LISTS, ["10", "1000"]),
    "s3:versionid": (["s3:GetObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:PutObject"], ["", "null", "?*"]),
    "s3:ExistingObjectTag/team": (TAGGED, ["red", "blue", "*"]),
    "s3:RequestObjectTag/team": (TAGGING, ["red", "blue", "*"]),
    "s3:RequestObjectTagKeys": (TAGGING, ["team", "level", "t*"]),
    "s3:x-amz-storage-class": (["s3:PutObject"], ["STANDARD", "REDUCED_REDUNDANCY"]),
    "s3:x-amz-metadata-directive": (["s3:PutObject"], ["COPY", "REPLACE"]),
    "s3:x-amz-server-side-encryption": (["s3:PutObject", "s3:GetObject"], ["AES256"]),
    "s3:x-amz-copy-source": (["s3:PutObject"], ["data/*", "data2/dir/*"]),
}
TEXT_OPERATORS = ["StringEquals", "StringNotEquals", "StringLike", "StringNotLike", "StringEqualsIgnoreCase",
                  "StringNotEqualsIgnoreCase"]
ORDERS = ["Equals", "NotEquals", "LessThan", "LessThanEquals", "GreaterThan", "GreaterThanEquals"]


@dataclasses.dataclass
class Request:
    kind: str
    method: str
    bucket: str = ""
    key: str = ""
    query: dict[str, str] = dataclasses.field(default_factory=dict)
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    body: bytes = b""
    presigned: bool = False

    def target(self) -> str:
        path = urllib.parse.quote("/" + self.bucket + ("/" + self.key if self.key else ""))
        query = urllib.parse.urlencode(self.query, quote_via=urllib.parse.quote)
        return path + ("?" + query if query else "")

    def with_body(self, text: str) -> "Request":
        self.body = text.encode()
        self.headers["Content-MD5"] = base64.b64encode(hashlib.md5(self.body).digest()).decode()
        return self


class RandomIam:
    """The files of an archive for `mc admin cluster iam import`."""

    def __init__(self, seed: int, policies: int) -> None:
        self.chance = chance = random.Random(seed)
        # MinIO accepts NotAction, but cannot store it. So it gets all others, which are the keys here.
        self.not_actions: dict[tuple[str, ...], list[str]] = {}
        self.policies = {f"policy{number}": self.policy() for number in range(policies)}
        names = list(self.policies)
        # Every policy is used, and one that only denies needs another one to have any effect.
        self.attached = {f"user{number}": [name, *self.some([*names, *["readwrite"] * policies, "readonly"], 0, 1)]
                         for number, name in enumerate(names)}
        users = list(self.attached)
        for user in self.some(users, 1, 1 + policies // 20):
            self.attached[user] = self.some(["readonly", "writeonly"], 0, 1)
        self.groups = {f"group{number}": self.some(users, 1, 4) for number in range(2 + policies // 8)}
        self.of_groups = {group: self.some(names, 0, 2) for group in self.groups}
        self.disabled_groups = self.some(list(self.groups), 1, 2)
        self.disabled_users = self.some(users, 1, 2)
        self.accounts = {f"account{number}": self.account(f"account{number}", chance.choice(
            [ROOT_USER, "user1", *self.some(users, 4, 4)])) for number in range(4 + policies // 3)}
        self.disabled_accounts = self.some(list(self.accounts), 1, 2)

    def some(self, items: list[str], least: int, most: int) -> list[str]:
        return sorted(set(self.chance.sample(items, min(len(items), self.chance.randint(least, most)))))

    def text_test(self, key: str, values: list[str]) -> tuple[str, str, object]:
        chance = self.chance
        if chance.random() < 0.15:
            return "Null", key, chance.choice(["true", "false"])
        if chance.random() < 0.03 and key == "aws:Referer":
            return "BinaryEquals", key, base64.b64encode(chance.choice(values).encode()).decode()
        operator = chance.choice(["", "", "", "ForAllValues:", "ForAnyValue:"]) + chance.choice(TEXT_OPERATORS)
        return operator, key, self.some(values, 1, 2)

    def common_test(self) -> tuple[str, str, object]:
        chance = self.chance
        key = chance.choice([*COMMON_KEYS, "aws:Referer", "aws:UserAgent"])
        return chance.choice([
            *[self.text_test(key, COMMON_KEYS[key])] * 10,
            (chance.choice(["IpAddress", "NotIpAddress"]), "aws:SourceIp",
             chance.choice(["127.0.0.0/8", "10.0.0.0/8"])),
            ("Bool", "aws:SecureTransport", chance.choice(["true", "false"])),
            ("Date" + chance.choice(ORDERS), "aws:CurrentTime", f"{chance.choice([2001, 2201])}-01-01T00:00:00Z"),
            ("Numeric" + chance.choice(ORDERS), "aws:EpochTime", chance.choice([1, 9_000_000_000])),
            ("Numeric" + chance.choice(ORDERS[2:]), "s3:signatureAge", 600_000)])

    def statement(self) -> Json:
        chance = self.chance
        actions = chance.choice([["s3:*"], ["s3:*"], self.some(USUAL_ACTIONS, 1, 4), self.some(ACTIONS, 1, 8),
                                 self.some(ACTION_PATTERNS, 1, 2)])
        tests = [self.common_test() for _ in range(chance.choice([0, 0, 0, 1, 1, 2]))]
        if chance.random() < 0.35:
            key = chance.choice(list(OTHER_KEYS))
            accepting, values = OTHER_KEYS[key]
            actions = chance.choice([["s3:*"], self.some(accepting, 1, 2)])
            tests = [self.text_test(key, values), *tests[1:]]
            if key == "s3:max-keys" and chance.random() < 0.7:
                operator = "Numeric" + chance.choice([*ORDERS, "GreaterThanIfExists"])
                tests[0] = operator, key, int(chance.choice(values))
        elif chance.random() < 0.04:
            actions, tests = ["*"], []
        elif chance.random() < 0.1:
            # This action would also stand for s3:GetObject.
            others = sorted({"s3:GetObjectVersion", "s3:GetObject", *self.some(ACTIONS, 0, 4)})
            actions = sorted(set(ACTIONS) - set(others))
            self.not_actions[tuple(actions)] = others
        resources = self.some(chance.choice([USUAL_RESOURCES, RESOURCES, USUAL_RESOURCES + RESOURCES]), 1, 3)
        out: Json = {"Effect": chance.choice(["Allow", "Allow", "Deny"]), "Action": actions,
                     "NotResource" if chance.random() < 0.12 else "Resource": ["arn:aws:s3:::" + each
                                                                               for each in resources]}
        for operator, key, value in tests:
            out.setdefault("Condition", {}).setdefault(operator, {})[key] = value
        return out

    def policy(self, most: int = 4) -> Json:
        return {"Version": "2012-10-17", "Statement": [self.statement() for _ in range(self.chance.randint(1, most))]}

    def account(self, key: str, parent: str) -> Json:
        out: Json = {"accessKey": key, "secretKey": SECRET, "parent": parent, "status": "on", "claims": {},
                     "name": key, "description": "of " + parent}
        if self.chance.random() < 0.7:
            out["sessionPolicy"] = self.policy(most=3)
        if self.chance.random() < 0.3:
            out["expiration"] = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=2)).isoformat()
        return out

    def files(self) -> dict[str, Json]:
        def mappings(attached: dict[str, list[str]]) -> Json:
            return {holder: {"version": 1, "policy": ",".join(names)} for holder, names in attached.items() if names}

        return {"policies.json": self.policies, "svcaccts.json": self.accounts,
                "users.json": {user: {"secretKey": SECRET, "status": "disabled" if user in self.disabled_users
                                      else "enabled"} for user in self.attached},
                "groups.json": {group: {"version": 1, "status": "enabled", "members": members}
                                for group, members in self.groups.items()},
                "user_mappings.json": mappings(self.attached), "group_mappings.json": mappings(self.of_groups)}

    def use_not_action(self, policy: Json) -> None:
        """Changes an exported policy into one that allows the same of the requests below."""
        for statement in policy["Statement"]:
            if others := self.not_actions.get(tuple(sorted(statement["Action"]))):
                del statement["Action"]
                statement["NotAction"] = others

    def holders_of(self, key: str) -> set[str]:
        """What a report about the rights of this key may name."""
        user = self.accounts[key]["parent"] if key in self.accounts else key
        names = [*self.attached.get(user, []), *(name for group, members in self.groups.items() if user in members
                                                 for name in self.of_groups[group])]
        return {"key " + key, *("policy " + name for name in names)}

    def object_request(self, bucket: str, versions: dict[str, str]) -> Request:
        chance = self.chance
        stored, written = chance.choice(list(OBJECTS)), chance.choice(WRITTEN)
        version = {"versionId": versions[stored]} if bucket == VERSIONED and chance.random() < 0.5 else {}
        no_upload = {"uploadId": "none"}
        tags = chance.choice(["team=red", "team=blue&level=1", "level=2"])
        of_write = {name: value for name, value in (
            ("x-amz-tagging", tags), ("x-amz-acl", "private"), ("x-amz-storage-class", "STANDARD"))
            if chance.random() < 0.3}
        source_bucket = chance.choice(BUCKETS)
        source = f"{source_bucket}/{stored}"
        if source_bucket == VERSIONED and chance.random() < 0.4:
            source += "?versionId=" + versions[stored]
        of_copy = {"x-amz-copy-source": source, **chance.choice([{}, {"x-amz-metadata-directive": "REPLACE"}])}
        tag_set = "".join(f"<Tag><Key>{key}</Key><Value>{value}</Value></Tag>"
                          for key, value in urllib.parse.parse_qsl(tags))
        return chance.choice([
            *[Request("GetObject", chance.choice(["GET", "HEAD"]), bucket, stored, version)] * 5,
            *[Request("GetObject missing", "GET", bucket, chance.choice(MISSING))] * 2,
            *[Request("PutObject", "PUT", bucket, written, {}, of_write)] * 4,
            *[Request("CopyObject", "PUT", bucket, written.rstrip("/") + "-copy", {}, of_copy)] * 3,
            Request("CreateMultipartUpload", "POST", bucket, written.rstrip("/") + "-parts", {"uploads": ""}, of_write),
            Request("AbortMultipartUpload", "DELETE", bucket, written, no_upload),
            Request("ListMultipartUploadParts", "GET", bucket, written, no_upload),
            Request("DeleteObject", "DELETE", bucket, written),
            Request("DeleteObjectVersion", "DELETE", VERSIONED, written,
                    {"versionId": "00000000-0000-4000-8000-000000000001"}),
            Request("DeleteObjects", "POST", bucket, "", {"delete": ""}).with_body(
                f"<Delete><Object><Key>{written}</Key></Object></Delete>"),
            Request("GetObjectTagging", "GET", bucket, stored, {"tagging": "", **version}),
            Request("PutObjectTagging", "PUT", bucket, RETAGGED, {"tagging": ""}).with_body(
                f"<Tagging><TagSet>{tag_set}</TagSet></Tagging>"),
            Request("DeleteObjectTagging", "DELETE", bucket, "top", {"tagging": ""}),
            Request("GetObjectAcl", "GET", bucket, stored, {"acl": ""})])

    def bucket_request(self, bucket: str) -> Request:
        chance = self.chance
        of_list = {name: value for name, value in (
            ("prefix", chance.choice(["", "dir/", "secret/", "home/user1/"])), ("delimiter", "/"),
            ("max-keys", chance.choice(["5", "10", "1000"]))) if chance.random() < 0.5}
        of_uploads = {name: value for name, value in of_list.items() if name != "max-keys"}
        kind, setting = chance.choice([
            ("GetBucketLocation", "location"), ("GetBucketPolicy", "policy"), ("GetBucketTagging", "tagging"),
            ("GetBucketVersioning", "versioning"), ("GetLifecycleConfiguration", "lifecycle"), ("GetBucketAcl", "acl")])
        return chance.choice([
            *[Request("ListBucket", "GET", bucket, "", {**chance.choice([{}, {"list-type": "2"}]), **of_list})] * 3,
            Request("ListBucketVersions", "GET", bucket, "", {"versions": "", **of_list}),
            Request("ListBucketMultipartUploads", "GET", bucket, "", {"uploads": "", **of_uploads}),
            Request("HeadBucket", "HEAD", bucket),
            *[Request("ListBuckets " + bucket, "GET")] * 2,
            *[Request(kind, "GET", bucket, "", {setting: ""})] * 2,
            Request("DeleteBucketPolicy", "DELETE", bucket, "", {"policy": ""}),
            Request("DeleteBucket", "DELETE", bucket),
            Request("CreateBucket", "PUT", bucket)])

    def request(self, versions: dict[str, str]) -> tuple[str, Request]:
        """An access key and its request. `versions`: of the objects in the versioned bucket."""
        chance = self.chance
        bucket = chance.choice(["data", *BUCKETS])
        out = self.object_request(bucket, versions) if chance.random() < 0.65 else self.bucket_request(bucket)
        if chance.random() < 0.5:
            out.headers["Referer"] = chance.choice(["http://a.example/", "https://b.example/"])
        if chance.random() < 0.7:
            out.headers["User-Agent"] = chance.choice(["agent/1", "other"])
        out.presigned = out.method == "GET" and chance.random() < 0.15
        return chance.choice([*self.attached, *self.accounts, "user1", "user2"]), out
