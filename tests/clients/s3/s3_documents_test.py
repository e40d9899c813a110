"""No document that the S3 port takes raises a node's peak memory by more than three times its size plus 16 MiB."""

import base64
import hashlib
import http.client
import json
import pathlib
import re
import resource
import unittest
from collections.abc import Iterator

from support.world import World

KIB = 1 << 10
MIB = 1 << 20
BUCKET = "/documents"
# Target, root, and the element that may come most often. Documents have up to 64 KiB.
SMALL_ROUTES = [
    ("/another", "CreateBucketConfiguration", "Tags/Tag"),
    (BUCKET + "?acl", "AccessControlPolicy", "AccessControlList/Grant"),
    (BUCKET + "?cors", "CORSConfiguration", "CORSRule"),
    (BUCKET + "?encryption", "ServerSideEncryptionConfiguration", "Rule/BlockedEncryptionTypes/EncryptionType"),
    (BUCKET + "?logging", "BucketLoggingStatus", "LoggingEnabled/TargetGrants/Grant"),
    (BUCKET + "?notification", "NotificationConfiguration", "QueueConfiguration/Event"),
    (BUCKET + "?object-lock", "ObjectLockConfiguration", "Rule"),
    (BUCKET + "?ownershipControls", "OwnershipControls", "Rule"),
    (BUCKET + "?publicAccessBlock", "PublicAccessBlockConfiguration", "BlockPublicAcls"),
    (BUCKET + "?requestPayment", "RequestPaymentConfiguration", "Payer"),
    (BUCKET + "?tagging", "Tagging", "TagSet/Tag"),
    (BUCKET + "?versioning", "VersioningConfiguration", "Status"),
    (BUCKET + "?website", "WebsiteConfiguration", "RoutingRules/RoutingRule"),
    (BUCKET + "/k?acl", "AccessControlPolicy", "AccessControlList/Grant"),
    (BUCKET + "/k?legal-hold", "LegalHold", "Status"),
    (BUCKET + "/k?retention", "Retention", "Mode"),
    (BUCKET + "/k?tagging", "Tagging", "TagSet/Tag"),
]


def element(name: str, content: str) -> str:
    return f"<{name}>{content}</{name}>"


def filled(start: str, piece: str, end: str, size: int) -> bytes:
    return (start + piece * ((size - len(start) - len(end)) // len(piece)) + end).encode("latin-1")


def wrong_documents(root: str, path: str, size: int) -> Iterator[tuple[str, bytes]]:
    """As many things as fit into the size, of each kind that a parser may keep."""
    *parents, name = [root, *path.split("/")]
    start = "".join(f"<{each}>" for each in parents)
    end = "".join(f"</{each}>" for each in reversed(parents))
    for kind, piece in {"unknown elements": "<a/>", "known elements": f"<{name}/>", "nesting": "<a>",
                        "texts": "<!----> ", "sections": "<![CDATA[]]>"}.items():
        yield kind, filled(start, piece, end, size)
    yield "100,000 elements", filled(start, "<a> </a> ", end, min(size, 900_000))
    yield "attributes", filled(f"<{root}", ' a=""', "/>", size)
    yield "a name", filled(f"<{root}><", "a", f"/></{root}>", size)
    yield "Latin-1", filled(f'<?xml version="1.0" encoding="latin1"?>{start}<{name}>', "\xe9", f"</{name}>{end}", size)


class Documents(unittest.TestCase):
    def setUp(self) -> None:
        """A node for each test, so that no memory that an earlier one has freed hides a rise."""
        self.world = self.enterContext(World(settings={"cluster.shards": "16"}, tls=False))
        self.s3 = self.world.s3()
        self.s3.create_bucket(Bucket=BUCKET[1:])
        self.s3.put_object(Bucket=BUCKET[1:], Key="k", Body=b"x")
        pid = self.world.nodes[0].pid()
        self.process = pathlib.Path(f"/proc/{pid}")
        cap = self.memory("VmData") + 256 * MIB
        resource.prlimit(pid, resource.RLIMIT_DATA, (cap, cap))
        self.worst = (0.0, "")

    def tearDown(self) -> None:
        print(f"{self.id()}: {self.worst[1]}")

    def memory(self, field: str) -> int:
        return int(re.findall(rf"{field}:\s+(\d+)", (self.process / "status").read_text())[0]) * KIB

    def send(self, kind: str, method: str, target: str, body: bytes, headers: dict[str, str] | None = None) -> str:
        """Returns the status and the code of the error. Without `headers` it is signed."""
        md5 = {"Content-MD5": base64.b64encode(hashlib.md5(body).digest()).decode()}
        connection = http.client.HTTPConnection("127.0.0.1", self.world.nodes[0].s3_port, timeout=60)
        self.addCleanup(connection.close)
        before = self.memory("VmRSS")
        (self.process / "clear_refs").write_text("5")  # resets the peak
        connection.request(method, target, body, headers or self.world.signed(method, target, body, md5))
        answer = connection.getresponse()
        codes = re.findall(r"<Code>(\w+)", answer.read().decode("latin-1"))
        rise, bound = self.memory("VmHWM") - before, 3 * len(body) + 16 * MIB
        text = f"{target[:40]}, {kind}: {len(body) / MIB:.2f} MiB raise the peak by {rise / MIB:.1f} MiB"
        self.worst = max(self.worst, (rise / bound, text))
        self.assertLessEqual(rise, bound, text)
        return " ".join([str(answer.status), *codes[:1]])

    def refuse_wrong(self, method: str, target: str, root: str, path: str, size: int) -> None:
        for kind, body in wrong_documents(root, path, size):
            # Some documents may be empty, and some elements may be unknown.
            self.assertRegex(self.send(kind, method, target, body), "^(20.|400|501 NotImplemented)", (target, kind))

    def upload(self) -> str:
        return f"{BUCKET}/k?uploadId={self.s3.create_multipart_upload(Bucket=BUCKET[1:], Key='k')['UploadId']}"

    def test_wrong_lists_of_parts(self) -> None:
        self.refuse_wrong("POST", self.upload(), "CompleteMultipartUpload", "Part/ETag", 4 * MIB)

    def test_the_longest_lists_of_parts(self) -> None:
        target = self.upload()
        checksums = "".join(f"<Checksum{name}/>" for name in ("MD5", "SHA1", "CRC32", "CRC32C", "SHA256", "SHA512"))
        for kind, rest, encoding in (("most elements", element("ETag", "x") + checksums, "utf-8"),
                                     ("most text", element("ETag", "\xe9" * 128) + element("ChecksumMD5", "\xe9" * 128),
                                      "iso-8859-1")):
            parts = "".join(element("Part", element("PartNumber", str(n)) + rest) for n in range(1, 10_001))
            body = f'<?xml version="1.0" encoding="{encoding}"?>' + element("CompleteMultipartUpload", parts)
            self.assertEqual(self.send(kind, "POST", target, body.encode(encoding)), "400 InvalidPart")

    def test_deletes(self) -> None:
        target = BUCKET + "?delete"
        # The answer repeats each key, and writes ">" as four characters.
        for length, answer in ((2060, "200 KeyTooLongError"), (1020, "200")):
            objects = "".join(element("Object", element("Key", f"{n:04}" + ">" * length)) for n in range(1000))
            self.assertEqual(self.send("longest keys", "POST", target, element("Delete", objects).encode()), answer)
        self.refuse_wrong("POST", target, "Delete", "Object/Key", 2 * MIB)

    def test_lifecycle_rules_that_grow_when_they_are_stored(self) -> None:
        for escaped, answer in ((100, "200"), (1000, "400 EntityTooLarge")):
            rule = element("Rule", "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration>"
                           + element("Prefix", (">" * escaped).ljust(1000, "a")))
            body = filled("<LifecycleConfiguration>", rule, "</LifecycleConfiguration>", 256 * KIB)
            self.assertEqual(self.send("longest prefixes", "PUT", BUCKET + "?lifecycle", body), answer)

    def test_configurations(self) -> None:
        rule = element("Rule", "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration><Filter><And>" + "".join(
            element("Tag", f"<Key>{n}</Key><Value/>") for n in range(5)) + "</And></Filter>")
        lifecycle = element("LifecycleConfiguration", rule * 1000).encode()
        self.assertEqual(self.send("most rules", "PUT", BUCKET + "?lifecycle", lifecycle), "200")
        cors = filled("<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>", element("AllowedOrigin", "a"),
                      "</CORSRule></CORSConfiguration>", 64 * KIB)
        self.assertEqual(self.send("most origins", "PUT", BUCKET + "?cors", cors), "200")
        self.refuse_wrong("PUT", BUCKET + "?lifecycle", "LifecycleConfiguration", "Rule/Filter/And/Tag", 256 * KIB)
        for target, root, path in SMALL_ROUTES:
            self.refuse_wrong("PUT", target, root, path, 64 * KIB)

    def test_policies_and_forms(self) -> None:
        for size in (20 * KIB, 64 * KIB):
            numbers = filled('{"Statement":[', "0,", "0]}", size)
            self.assertEqual(self.send("numbers", "PUT", BUCKET + "?policy", numbers), "400 MalformedPolicy")
        statement = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject",
                     "Resource": f"arn:aws:s3:::{BUCKET[1:]}/*",
                     "Condition": {"StringLike": {"aws:Referer": ["*"] * 4000}}}
        policy = json.dumps({"Statement": [statement]}).encode()
        self.assertEqual(self.send("most values", "PUT", BUCKET + "?policy", policy), "204")
        form_type = {"Content-Type": "application/x-www-form-urlencoded"}
        self.assertEqual(self.send("parameters", "POST", "/", filled("", "a&", "", 64 * KIB), form_type),
                         "400 InvalidAction")
        for conditions, answer in (([[]] * 3400, "400 InvalidPolicyDocument"), ([{"key": "k"}] * 950, "204"),
                                   ([[]] * 500_000, "400 MaxPostPreDataLengthExceededError")):
            fields = self.s3.generate_presigned_post(BUCKET[1:], "k", Conditions=conditions)["fields"]
            body = "".join(f'--b\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
                           for name, value in {**fields, "file": "x"}.items()) + "--b--\r\n"
            self.assertEqual(self.send("the policy of a form", "POST", BUCKET, body.encode(),
                                       {"Content-Type": "multipart/form-data; boundary=b"}), answer)


if __name__ == "__main__":
    unittest.main()
