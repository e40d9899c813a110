"""Condition keys that describe what a request writes, wherever the request carries their values.

https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
"""

import base64
import datetime
import hashlib
import json
import typing
import unittest
import unittest.mock
import urllib.error
import urllib.request

import botocore.auth
from support.imported_versions import IDS, send
from support.users import WithUsers
from support.world import REGION, WorldTest, needs_large_bodies, new_client

Statement = dict[str, typing.Any]
DAYS = "s3:object-lock-remaining-retention-days"
KEY_ID = "s3:x-amz-server-side-encryption-aws-kms-key-id"
CUSTOMER = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}


def later(**time: int) -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(**time)


def retention(mode: str = "GOVERNANCE", **time: int) -> dict[str, typing.Any]:
    return {"Mode": mode, "RetainUntilDate": later(**time)}


def lock(mode: str = "GOVERNANCE", **time: int) -> dict[str, typing.Any]:
    return {"ObjectLockMode": mode, "ObjectLockRetainUntilDate": later(**time)}


class ConditionKeysTest(WithUsers):
    def setUp(self) -> None:
        super().setUp()
        self.name += "-locked"
        self.alice.create_bucket(Bucket=self.name, ObjectLockEnabledForBucket=True)
        self.at = {"Bucket": self.name, "Key": "k"}
        self.alice.put_object(**self.at, Body=b"x")

    def statement(self, effect: str, action: str | list[str], **condition: typing.Any) -> Statement:
        """A denial binds everybody; a grant is for bob."""
        return {"Effect": effect, "Principal": "*" if effect == "Deny" else {"AWS": "arn:aws:iam:::user/bob"},
                "Action": action, "Resource": f"arn:aws:s3:::{self.name}/*", "Condition": condition}

    def policy(self, *statements: Statement) -> None:
        self.alice.put_bucket_policy(Bucket=self.name,
                                     Policy=json.dumps({"Version": "2012-10-17", "Statement": statements}))

    def status_of(self, request: urllib.request.Request) -> int:
        try:
            with self.world.open(request) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code

    def by_form(self, fields: dict[str, str]) -> int:
        form = self.alice.generate_presigned_post(self.name, "k", Fields=dict(fields),
                                                  Conditions=[{name: value} for name, value in fields.items()])
        body = "".join(f'--edge\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
                       for name, value in {**form["fields"], "file": "x"}.items()) + "--edge--\r\n"
        return self.status_of(urllib.request.Request(form["url"], body.encode(),
                                                     {"Content-Type": "multipart/form-data; boundary=edge"}))

    def by_query(self, fields: dict[str, str]) -> int:
        client = self.client("alice")
        client.meta.events.register("before-sign.s3.PutObject", lambda request, **_: request.params.update(fields))
        url = client.generate_presigned_url("put_object", Params=self.at)
        return self.status_of(urllib.request.Request(url, b"x", {"Content-Type": "text/plain"}, method="PUT"))

    @needs_large_bodies
    def test_the_longest_retention(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock-managing.html"""
        self.policy(self.statement("Deny", "s3:PutObjectRetention", NumericGreaterThan={DAYS: "10"}))
        self.denied(self.alice.put_object_retention, Key="k", Retention=retention(days=10, hours=1))
        self.alice.put_object_retention(**self.at, Retention=retention(days=9, hours=23))
        for call, more in ((self.alice.put_object, {}), (self.alice.create_multipart_upload, {}),
                           (self.alice.copy_object, {"CopySource": self.at, "MetadataDirective": "REPLACE"})):
            self.denied(call, Key="k", **more, **lock(days=11))
            call(**self.at, **more, **lock(days=9))
        for days, statuses in ((11, (403, 403)), (9, (204, 200))):
            fields = {"x-amz-object-lock-mode": "GOVERNANCE",
                      "x-amz-object-lock-retain-until-date": later(days=days).strftime("%Y-%m-%dT%H:%M:%SZ")}
            self.assertEqual((self.by_form(fields), self.by_query(fields)), statuses)

    def test_a_version_is_protected_in_either_case_of_its_id(self) -> None:
        version = self.alice.head_object(**self.at)["VersionId"]
        self.policy(self.statement("Deny", "s3:*ObjectVersion", StringEquals={"s3:VersionId": version}))
        for spelling in (version, "v" + version[1:].upper()):
            self.denied(self.alice.delete_object, Key="k", VersionId=spelling)
            self.denied(self.alice.get_object, Key="k", VersionId=spelling)
            self.denied(self.alice.copy_object, Key="copy", CopySource={**self.at, "VersionId": spelling})

    def test_an_imported_version_is_protected_under_both_of_its_ids(self) -> None:
        send(self.root.put_object, None, IDS[0], **self.at, Body=b"imported")
        page = self.alice.list_object_versions(Bucket=self.name, MaxKeys=1)
        own, plain = page["NextVersionIdMarker"], self.alice.put_object(**self.at, Body=b"x")["VersionId"]
        self.policy(self.statement("Deny", "s3:*", StringEquals={"s3:VersionId": IDS[0]}))
        for version in (IDS[0], own):
            at = {"Key": "k", "VersionId": version}
            self.denied(self.alice.get_object, **at)
            self.denied(self.alice.delete_object, **at)
            self.denied(self.alice.put_object_tagging, **at, Tagging={"TagSet": []})
            self.denied(self.alice.put_object_legal_hold, **at, LegalHold={"Status": "ON"})
            self.denied(self.alice.copy_object, Key="copy", CopySource={"Bucket": self.name, **at})
            answer = self.alice.delete_objects(Bucket=self.name, Delete={"Objects": [at]})
            self.assertEqual([each["Code"] for each in answer["Errors"]], ["AccessDenied"])
        for _ in range(2):
            self.assertEqual(self.alice.delete_object(**self.at, VersionId=plain)["VersionId"], plain)
        self.assertEqual(self.read(self.alice, "k"), b"imported")

    def test_an_empty_canned_acl_does_not_stand_for_one(self) -> None:
        self.policy(self.statement("Deny", "s3:PutObjectAcl", Null={"s3:x-amz-acl": "true"}))
        everybody = {"Type": "Group", "URI": "http://acs.amazonaws.com/groups/global/AllUsers"}
        document = {"Owner": self.alice.get_object_acl(**self.at)["Owner"],
                    "Grants": [{"Grantee": everybody, "Permission": "READ"}]}
        self.alice.put_object_acl(**self.at, ACL="private")
        self.denied(self.alice.put_object_acl, Key="k", AccessControlPolicy=document)
        self.assert_error("AccessDenied", 403, lambda: send(self.alice.put_object_acl, None, **self.at,
                                                            AccessControlPolicy=document, Headers={"x-amz-acl": ""}))

    def test_an_empty_limit_of_a_listing_is_the_default(self) -> None:
        deny = self.statement("Deny", "s3:ListBucket", NumericGreaterThan={"s3:max-keys": "10"})
        self.policy({**deny, "Resource": f"arn:aws:s3:::{self.name}"})
        for query, status in (("?max-keys=10", 200), ("", 403), ("?max-keys=", 403), ("?max-keys=0011", 403)):
            path = f"/{self.name}{query}"
            headers = self.world.signed("GET", path, b"", {}, *self.keys["alice"])
            self.assertEqual(self.status_of(urllib.request.Request(self.world.nodes[0].s3 + path, None, headers)),
                             status, query)

    def test_a_grant_can_depend_on_the_document(self) -> None:
        self.policy(self.statement("Allow", "s3:PutObjectRetention", StringEquals={"s3:object-lock-mode": "GOVERNANCE"},
                                   DateLessThan={"s3:object-lock-retain-until-date": later(days=5).isoformat()}),
                    self.statement("Allow", "s3:PutObjectLegalHold", StringEquals={"s3:object-lock-legal-hold": "ON"}))
        for refused in (retention("COMPLIANCE", days=1), retention(days=6), {}):
            self.denied(self.bob.put_object_retention, Key="k", Retention=refused)
        self.bob.put_object_retention(**self.at, Retention=retention(days=1))
        self.bob.put_object_legal_hold(**self.at, LegalHold={"Status": "ON"})
        self.denied(self.bob.put_object_legal_hold, Key="k", LegalHold={"Status": "OFF"})
        self.denied(self.anyone.put_object_legal_hold, Key="k", LegalHold={"Status": "ON"})

    def test_a_denial_by_each_header(self) -> None:
        bob = "id=" + self.bob.list_buckets()["Owner"]["ID"]
        for key, value, asked in (
                ("object-lock-legal-hold", "ON", {"ObjectLockLegalHoldStatus": "ON"}),
                ("object-lock-mode", "COMPLIANCE", lock("COMPLIANCE", days=1)),
                ("x-amz-grant-full-control", bob, {"GrantFullControl": bob}),
                ("x-amz-grant-read", bob, {"GrantRead": bob}),
                ("x-amz-grant-read-acp", bob, {"GrantReadACP": bob}),
                ("x-amz-grant-write-acp", bob, {"GrantWriteACP": bob}),
                ("x-amz-server-side-encryption-customer-algorithm", "AES256", CUSTOMER),
                ("x-amz-website-redirect-location", "/other", {"WebsiteRedirectLocation": "/other"})):
            with self.subTest(key):
                self.policy(self.statement("Deny", "s3:PutObject", StringEquals={"s3:" + key: value}))
                self.denied(self.alice.put_object, Key="k", **asked)
                self.denied(self.alice.create_multipart_upload, Key="k", **asked)
                self.alice.put_object(**self.at)
        self.policy(self.statement("Deny", "s3:PutObjectAcl", Null={"s3:x-amz-grant-write": "false"}))
        self.denied(self.alice.put_object_acl, Key="k", GrantWrite=bob)
        self.alice.put_object_acl(**self.at, GrantRead=bob)

    def test_a_key_can_be_required(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingKMSEncryption.html#require-sse-kms"""
        self.policy(self.statement("Deny", "s3:PutObject", StringNotEquals={KEY_ID: "payroll"}))
        self.alice.put_object(**self.at, ServerSideEncryption="aws:kms", SSEKMSKeyId="payroll")
        self.denied(self.alice.put_object, Key="k", ServerSideEncryption="aws:kms", SSEKMSKeyId="other")
        self.denied(self.alice.put_object, Key="k")
        self.assert_error("InvalidArgument", 400, self.alice.put_object, **self.at, SSEKMSKeyId="payroll", **CUSTOMER)

    def test_a_key_id_does_not_keep_a_policy_from_being_public(self) -> None:
        self.policy({**self.statement("Allow", "s3:PutObject", StringEquals={KEY_ID: "payroll"}), "Principal": "*"})
        self.assertTrue(self.alice.get_bucket_policy_status(Bucket=self.name)["PolicyStatus"]["IsPublic"])

    def finish(self, client: typing.Any, upload: str) -> None:
        at = {**self.at, "UploadId": upload}
        client.upload_part(**at, PartNumber=1, Body=b"x")
        etag = client.upload_part_copy(**at, PartNumber=1, CopySource=self.at)["CopyPartResult"]["ETag"]
        client.complete_multipart_upload(**at, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})

    @needs_large_bodies
    def test_parts_have_the_keys_of_their_upload(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/API/API_UploadPart.html: only the first request names them."""
        for key, value, asked in (
                ("s3:x-amz-server-side-encryption", "AES256", {"ServerSideEncryption": "AES256"}),
                (KEY_ID, "payroll", {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}),
                ("s3:x-amz-acl", "public-read", {"ACL": "public-read"}),
                ("s3:object-lock-mode", "GOVERNANCE", lock(days=1))):
            with self.subTest(key):
                self.alice.delete_bucket_policy(Bucket=self.name)
                plain = self.alice.create_multipart_upload(**self.at)["UploadId"]
                self.policy(self.statement("Deny", "s3:PutObject", StringNotEquals={key: value}))
                self.denied(self.alice.create_multipart_upload, Key="k")
                self.denied(self.alice.upload_part, Key="k", UploadId=plain, PartNumber=1, Body=b"x")
                upload = self.alice.create_multipart_upload(**self.at, **asked)["UploadId"]
                self.denied(self.bob.upload_part, Key="k", UploadId=upload, PartNumber=1, Body=b"x")
                self.finish(self.alice, upload)

    @needs_large_bodies
    def test_conditional_writes_can_be_required(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes-enforce.html"""
        self.policy(self.statement("Allow", "s3:PutObject", Null={"s3:if-none-match": "false"}),
                    self.statement("Allow", "s3:PutObject", Bool={"s3:ObjectCreationOperation": "false"}))
        self.denied(self.bob.put_object, Key="new")
        self.denied(self.bob.put_object, Key="k", IfNoneMatch='"another"')
        self.bob.put_object(Bucket=self.name, Key="new", IfNoneMatch="*")
        at = {"Key": "parts", "UploadId": self.bob.create_multipart_upload(Bucket=self.name, Key="parts")["UploadId"]}
        etag = self.bob.upload_part(Bucket=self.name, **at, PartNumber=1, Body=b"x")["ETag"]
        parts = {"MultipartUpload": {"Parts": [{"PartNumber": 1, "ETag": etag}]}}
        self.denied(self.bob.complete_multipart_upload, **at, **parts)
        self.bob.complete_multipart_upload(Bucket=self.name, **at, **parts, IfNoneMatch="*")

    @needs_large_bodies
    def test_all_other_writes_create_objects(self) -> None:
        self.policy(self.statement("Deny", "s3:PutObject", Bool={"s3:ObjectCreationOperation": "true"}))
        self.denied(self.alice.put_object, Key="new")
        self.denied(self.alice.copy_object, Key="new", CopySource=self.at)
        self.assertEqual(self.by_form({}), 403)
        basic = base64.b64encode(":".join(self.keys["alice"]).encode()).decode()
        body = json.dumps({"writes": [{"bucket": self.name, "key": "new", "value": "text"}]})
        self.assertEqual(self.status_of(urllib.request.Request(
            self.world.nodes[0].api + "/v1/transactions", body.encode(), {"Authorization": "Basic " + basic})), 403)
        self.alice.create_multipart_upload(**self.at)

    def test_conditional_deletes_can_be_required(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-delete-enforce.html"""
        self.policy(self.statement("Allow", "s3:DeleteObject", Null={"s3:if-match": "false"}),
                    self.statement("Allow", "s3:GetObject"))
        etag = self.alice.put_object(Bucket=self.name, Key="other", Body=b"x")["ETag"]
        self.denied(self.bob.delete_object, Key="k")
        answer = self.bob.delete_objects(Bucket=self.name,
                                         Delete={"Objects": [{"Key": "k"}, {"Key": "other", "ETag": etag}]})
        self.assertEqual([(each["Key"], each["Code"]) for each in answer["Errors"]], [("k", "AccessDenied")])
        self.assertEqual([each["Key"] for each in answer["Deleted"]], ["other"])
        self.bob.delete_object(**self.at, IfMatch=etag)

    def test_tags_that_a_copy_ignores_have_no_value(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/API/API_CopyObject.html: x-amz-tagging needs REPLACE."""
        self.policy(self.statement("Deny", "s3:PutObject", Null={"s3:RequestObjectTag/team": "true"}))
        copy = {"Key": "copy", "CopySource": self.at, "Tagging": "team=a"}
        self.denied(self.alice.copy_object, **copy)
        self.alice.copy_object(Bucket=self.name, **copy, TaggingDirective="REPLACE")

    def test_a_copy_cannot_keep_a_tag_that_is_denied(self) -> None:
        self.alice.put_object(**self.at, Body=b"x", Tagging="public=yes")
        self.alice.put_object(Bucket=self.name, Key="plain", Body=b"x", Tagging="public=no")
        for action in ("s3:PutObject", "s3:PutObjectTagging"):
            self.policy(self.statement("Deny", action, StringEquals={"s3:RequestObjectTag/public": "yes"}))
            self.denied(self.alice.copy_object, Key="copy", CopySource=self.at)
            self.alice.copy_object(Bucket=self.name, Key="copy", CopySource=self.at, TaggingDirective="REPLACE")
            self.alice.copy_object(Bucket=self.name, Key="copy", CopySource=f"{self.name}/plain")

    def test_a_reader_sees_a_lock_only_with_the_permission(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html"""
        self.alice.put_object(**self.at, **lock(days=1), ObjectLockLegalHoldStatus="ON")
        for actions, shown in (([], []), (["s3:GetObjectLegalHold"], ["ObjectLockLegalHoldStatus"]),
                               (["s3:GetObjectRetention"], ["ObjectLockMode", "ObjectLockRetainUntilDate"])):
            self.policy(self.statement("Allow", ["s3:GetObject", *actions]))
            for call in (self.bob.head_object, self.bob.get_object):
                self.assertEqual(sorted(name for name in call(**self.at) if name.startswith("ObjectLock")), shown)

    def test_who_may_list_a_prefix_learns_what_is_missing_there(self) -> None:
        listing = {**self.statement("Allow", "s3:ListBucket", StringLike={"s3:prefix": "public/*"}),
                   "Resource": f"arn:aws:s3:::{self.name}"}
        self.policy(listing, self.statement("Allow", ["s3:GetObject", "s3:PutObject"], Null={"aws:userid": "false"}))
        self.assert_error("404", 404, self.bob.head_object, Bucket=self.name, Key="public/x")
        self.assert_error("NoSuchKey", 404, self.bob.get_object, Bucket=self.name, Key="public/x")
        self.assert_error("NoSuchKey", 404, self.bob.copy_object, **self.at, CopySource=f"{self.name}/public/x")
        self.denied(self.bob.head_object, Key="private/x")
        self.denied(self.bob.copy_object, Key="public/x", CopySource=f"{self.name}/private/x")

    def test_a_listing_has_only_the_metadata_and_tags_that_the_caller_may_read(self) -> None:
        for key in ("open", "other"):
            self.alice.put_object(Bucket=self.name, Key=key, Metadata={"of": key}, Tagging="a=b")
        bucket = f"arn:aws:s3:::{self.name}"
        lists = self.statement("Allow", "s3:*", StringEquals={"s3:prefix": "o"})
        reads = self.statement("Allow", "s3:GetObject", Null={"aws:userid": "false"})
        self.policy({**lists, "Resource": [bucket, bucket + "/*"]}, {**reads, "Resource": bucket + "/open"})
        target = f"/{self.name}?list-type=2&metadata=true&prefix=o"
        headers = self.world.signed("GET", target, key=self.keys["bob"][0], secret=self.keys["bob"][1])
        listed = self.world.open(urllib.request.Request(self.world.nodes[0].s3 + target, headers=headers)).read()
        self.assertEqual((listed.count(b"<Key>"), listed.count(b"<UserMetadata>")), (2, 1))
        self.assertIn(b"<X-Amz-Meta-Of>open<", listed)
        self.assertNotIn(b"UserTags", listed)

    def test_the_age_of_a_signature(self) -> None:
        self.policy(self.statement("Deny", "s3:PutObject", NumericGreaterThan={"s3:signatureAge": 600_000}))
        for minutes, statuses in ((0, (204, 200)), (-20, (403, 403)), (20, (403, 403))):
            with unittest.mock.patch.object(botocore.auth, "get_current_datetime", return_value=later(minutes=minutes)):
                self.assertEqual((self.by_form({}), self.by_query({})), statuses, minutes)

    def test_the_declared_payload(self) -> None:
        self.policy(self.statement("Deny", "s3:PutObject",
                                   StringEquals={"s3:x-amz-content-sha256": "UNSIGNED-PAYLOAD"}))
        declared = ("UNSIGNED-PAYLOAD", hashlib.sha256(b"x").hexdigest(), hashlib.sha256(b"another").hexdigest())
        self.assertEqual([self.by_form({"x-amz-content-sha256": each}) for each in declared], [403, 204, 400])

    def test_the_region(self) -> None:
        self.policy(self.statement("Deny", "s3:GetObject", StringNotEquals={"aws:RequestedRegion": REGION}))
        self.assertEqual(self.read(self.alice, "k"), b"x")
        self.policy(self.statement("Deny", "s3:GetObject", StringEquals={"aws:RequestedRegion": REGION}))
        self.denied(self.alice.get_object, Key="k")

    def test_keys_of_temporary_credentials(self) -> None:
        endpoint = {"endpoint_url": self.world.nodes[0].s3, "region_name": REGION, "verify": self.world.cluster.ca}
        keys = new_client("sts", **endpoint, aws_access_key_id=self.keys["alice"][0],
                          aws_secret_access_key=self.keys["alice"][1]).get_session_token()["Credentials"]
        session = new_client("s3", **endpoint, aws_access_key_id=keys["AccessKeyId"],
                             aws_secret_access_key=keys["SecretAccessKey"], aws_session_token=keys["SessionToken"])
        self.policy(self.statement("Deny", "s3:GetObject",
                                   DateLessThan={"aws:TokenIssueTime": later(minutes=-2).isoformat()}))
        self.assertEqual(self.read(session, "k"), b"x")
        for condition in ({"DateLessThan": {"aws:TokenIssueTime": later(minutes=2).isoformat()}},
                          {"Bool": {"aws:MultiFactorAuthPresent": "false"}}):
            self.policy(self.statement("Deny", "s3:GetObject", **condition))
            self.denied(session.get_object, Key="k")
            self.assertEqual(self.read(self.alice, "k"), b"x", "lasting keys have no value, as at Amazon")

    def test_a_denial_by_an_unknown_key_is_refused(self) -> None:
        answer = self.assert_error("MalformedPolicy", 400, self.policy,
                                   self.statement("Deny", "s3:GetObject", Bool={"aws:SecureTranport": "false"}))
        self.assertIn("aws:securetranport", answer["Error"]["Message"])


class TlsVersionTest(WorldTest):
    TLS = True

    def test_the_version_of_tls(self) -> None:
        name = self.bucket()
        for operator, code, status in (("NumericLessThan", "NoSuchKey", 404), ("NumericEquals", "AccessDenied", 403)):
            self.s3.put_bucket_policy(Bucket=name, Policy=json.dumps({"Statement": [{
                "Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{name}/*",
                "Condition": {operator: {"s3:TlsVersion": "1.3"}}}]}))
            self.assert_error(code, status, self.s3.get_object, Bucket=name, Key="k")


if __name__ == "__main__":
    unittest.main()
