"""Access control lists, object ownership and the public access block.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html
https://docs.aws.amazon.com/AmazonS3/latest/userguide/about-object-ownership.html
https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html
"""

import json
import typing
import unittest

from support.users import Client, WithUsers
from support.world import needs_large_bodies

ALL = "http://acs.amazonaws.com/groups/global/AllUsers"
AUTHENTICATED = "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"


def id_of(client: Client) -> str:
    return typing.cast(str, client.list_buckets()["Owner"]["ID"])


class AclOnOneNode(WithUsers):
    NODES = 1

    def setUp(self) -> None:
        super().setUp()
        self.ids = {"alice": id_of(self.alice), "bob": id_of(self.bob)}

    def grants(self, answer: dict[str, typing.Any]) -> list[tuple[str, str]]:
        """Who has which permission, by name."""
        names = {self.ids["alice"]: "alice", self.ids["bob"]: "bob", ALL: "all", AUTHENTICATED: "users"}
        return sorted((names[grant["Grantee"].get("ID") or grant["Grantee"]["URI"]], grant["Permission"])
                      for grant in answer["Grants"])

    def test_a_list_says_who_reads_an_object(self) -> None:
        put = self.alice.put_object
        put(Bucket=self.name, Key="own", Body=b"own")
        put(Bucket=self.name, Key="open", Body=b"open", ACL="public-read")
        put(Bucket=self.name, Key="users", Body=b"users", ACL="authenticated-read")
        put(Bucket=self.name, Key="bobs", Body=b"bobs", GrantRead=f'id="{self.ids["bob"]}"')
        self.assertEqual(self.read(self.anyone, "open"), b"open")
        self.assert_error("InvalidRequest", 400, self.anyone.get_object, Bucket=self.name, Key="open",
                          ResponseContentType="text/html")  # what it is taken for is not up to anybody
        self.assertEqual(self.read(self.bob, "users"), b"users")
        self.assertEqual(self.read(self.bob, "bobs"), b"bobs")
        for client, keys in ((self.bob, ["own"]), (self.anyone, ["own", "users", "bobs"])):
            for key in keys:
                self.denied(client.get_object, Key=key)
                self.denied(client.head_object, Key=key)
                self.denied(client.get_object_acl, Key=key)
        for client in (self.bob, self.anyone):
            # It may be read, and nothing else; nor may anybody hear what else there is.
            self.denied(client.put_object, Key="open", Body=b"")
            self.denied(client.delete_object, Key="open")
            self.denied(client.put_object_acl, Key="open", ACL="public-read-write")
            self.denied(client.get_object, Key="none")
            self.denied(client.list_objects_v2)
            self.denied(client.get_object_tagging, Key="open")
        acl = self.alice.get_object_acl(Bucket=self.name, Key="open")
        self.assertEqual(acl["Owner"], {"ID": self.ids["alice"], "DisplayName": "alice"})
        self.assertEqual(self.grants(acl), [("alice", "FULL_CONTROL"), ("all", "READ")])
        self.alice.put_object_acl(Bucket=self.name, Key="open", ACL="private")
        self.denied(self.anyone.get_object, Key="open")
        put(Bucket=self.name, Key="users", Body=b"again")  # a new object has a list of its own
        self.denied(self.bob.get_object, Key="users")

    def test_a_document_replaces_a_list(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"k")
        acl = self.alice.get_object_acl(Bucket=self.name, Key="k")
        acl.pop("ResponseMetadata")
        acl["Grants"].append({"Grantee": {"Type": "CanonicalUser", "ID": self.ids["bob"]}, "Permission": "READ_ACP"})
        self.alice.put_object_acl(Bucket=self.name, Key="k", AccessControlPolicy=acl)
        self.assertEqual(self.grants(self.bob.get_object_acl(Bucket=self.name, Key="k")),
                         [("alice", "FULL_CONTROL"), ("bob", "READ_ACP")])
        self.denied(self.bob.get_object, Key="k")
        acl["Grants"][1]["Permission"] = "WRITE_ACP"
        self.alice.put_object_acl(Bucket=self.name, Key="k", AccessControlPolicy=acl)
        self.bob.put_object_acl(Bucket=self.name, Key="k", GrantFullControl=f'id={self.ids["bob"]}')
        self.assertEqual(self.read(self.bob, "k"), b"k")
        self.assertEqual(self.read(self.alice, "k"), b"k")
        for wrong, code in (({"Type": "CanonicalUser", "ID": "0" * 64}, "InvalidArgument"),
                            ({"Type": "Group", "URI": "http://example.com/"}, "InvalidArgument"),
                            ({"Type": "AmazonCustomerByEmail", "EmailAddress": "a@example.com"},
                             "UnresolvableGrantByEmailAddress")):
            acl["Grants"] = [{"Grantee": wrong, "Permission": "READ"}]
            self.assert_error(code, 400, self.alice.put_object_acl, Bucket=self.name, Key="k",
                              AccessControlPolicy=acl)
        acl["Owner"] = {"ID": self.ids["bob"]}
        acl["Grants"] = []
        self.denied(self.alice.put_object_acl, Key="k", AccessControlPolicy=acl)
        self.assert_error("NoSuchKey", 404, self.alice.put_object_acl, Bucket=self.name, Key="none", ACL="private")
        self.assert_error("InvalidArgument", 400, self.alice.put_object_acl, Bucket=self.name, Key="k", ACL="open")

    def test_a_bucket_is_opened_by_its_list(self) -> None:
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"k")
        self.alice.put_bucket_acl(Bucket=self.name, ACL="public-read")
        self.assertEqual(self.anyone.list_objects_v2(Bucket=self.name)["KeyCount"], 1)
        self.anyone.head_bucket(Bucket=self.name)
        self.denied(self.anyone.get_object, Key="k")  # its own list says so
        self.assert_error("NoSuchKey", 404, self.anyone.get_object, Bucket=self.name, Key="none")
        self.denied(self.anyone.put_object, Key="x", Body=b"")
        self.denied(self.anyone.put_object, Key="x", Body=b"", ACL="public-read")
        self.denied(self.bob.get_bucket_acl)
        self.denied(self.bob.delete_bucket)
        self.alice.put_bucket_acl(Bucket=self.name, ACL="public-read-write")
        self.assertEqual(self.grants(self.alice.get_bucket_acl(Bucket=self.name)),
                         [("alice", "FULL_CONTROL"), ("all", "READ"), ("all", "WRITE")])
        self.anyone.put_object(Bucket=self.name, Key="x", Body=b"x", ACL="public-read")
        self.assertEqual(self.read(self.anyone, "x"), b"x")
        self.anyone.delete_object(Bucket=self.name, Key="x")
        self.alice.put_bucket_acl(Bucket=self.name, ACL="private")
        self.denied(self.anyone.list_objects_v2)
        self.denied(self.bob.put_object, Key="x", Body=b"x")

    def test_who_writes_an_object_owns_it(self) -> None:
        self.alice.put_bucket_acl(Bucket=self.name, GrantWrite=f'id="{self.ids["bob"]}"',
                                  GrantRead=f'id="{self.ids["bob"]}"')
        self.bob.put_object(Bucket=self.name, Key="k", Body=b"k")
        self.bob.put_object(Bucket=self.name, Key="shared", Body=b"s", ACL="bucket-owner-read")
        listed = self.alice.list_objects(Bucket=self.name)["Contents"]
        self.assertEqual([item["Owner"]["DisplayName"] for item in listed], ["bob", "bob"])
        self.assertEqual(self.grants(self.bob.get_object_acl(Bucket=self.name, Key="shared")),
                         [("alice", "READ"), ("bob", "FULL_CONTROL")])
        self.assertEqual(self.read(self.alice, "k"), b"k")  # unless the bucket says ObjectWriter
        self.own("ObjectWriter")
        self.denied(self.alice.get_object, Key="k")
        self.assertEqual(self.read(self.alice, "shared"), b"s")
        self.assertEqual(self.read(self.bob, "k"), b"k")
        self.own("BucketOwnerPreferred")
        self.bob.put_object(Bucket=self.name, Key="given", Body=b"g", ACL="bucket-owner-full-control")
        self.assertEqual(self.alice.get_object_acl(Bucket=self.name, Key="given")["Owner"]["DisplayName"], "alice")
        self.denied(self.bob.get_object, Key="given")

    def test_the_owner_of_an_object_tags_it(self) -> None:
        self.alice.put_bucket_acl(Bucket=self.name, GrantWrite=f'id="{self.ids["bob"]}"')
        self.bob.put_object(Bucket=self.name, Key="bob's")
        self.alice.put_object(Bucket=self.name, Key="alice's")
        self.alice.put_bucket_acl(Bucket=self.name, ACL="private")
        tags = {"TagSet": [{"Key": "a", "Value": "b"}]}
        self.bob.put_object_tagging(Bucket=self.name, Key="bob's", Tagging=tags)
        for key in ("alice's", "none"):
            self.denied(self.bob.put_object_tagging, Key=key, Tagging=tags)

    def own(self, rule: str) -> None:
        self.alice.put_bucket_ownership_controls(
            Bucket=self.name, OwnershipControls={"Rules": [{"ObjectOwnership": rule}]})

    @needs_large_bodies
    def test_a_bucket_can_do_without_lists(self) -> None:
        self.assert_error("OwnershipControlsNotFoundError", 404, self.alice.get_bucket_ownership_controls,
                          Bucket=self.name)
        self.alice.put_object(Bucket=self.name, Key="open", Body=b"o", ACL="public-read")
        self.alice.put_bucket_acl(Bucket=self.name, ACL="public-read")
        with self.assertRaisesRegex(Exception, "InvalidBucketAclWithObjectOwnership"):
            self.own("BucketOwnerEnforced")
        self.alice.put_bucket_acl(Bucket=self.name, ACL="private")
        self.own("BucketOwnerEnforced")
        rules = self.alice.get_bucket_ownership_controls(Bucket=self.name)["OwnershipControls"]["Rules"]
        self.assertEqual(rules, [{"ObjectOwnership": "BucketOwnerEnforced"}])
        self.denied(self.anyone.get_object, Key="open")
        for call, more in ((self.alice.put_object, {"Key": "k", "Body": b"", "ACL": "public-read"}),
                           (self.alice.put_object_acl, {"Key": "open", "ACL": "public-read"}),
                           (self.alice.create_multipart_upload, {"Key": "k", "ACL": "public-read"}),
                           (self.alice.put_bucket_acl, {"ACL": "public-read"})):
            self.assert_error("AccessControlListNotSupported", 400, call, Bucket=self.name, **more)
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"", ACL="bucket-owner-full-control")
        self.alice.delete_bucket_ownership_controls(Bucket=self.name)
        self.assertEqual(self.read(self.anyone, "open"), b"o")
        self.assert_error("InvalidBucketAclWithObjectOwnership", 400, self.alice.create_bucket,
                          Bucket=self.name + "-2", ACL="public-read", ObjectOwnership="BucketOwnerEnforced")

    def test_without_lists_the_owner_of_the_bucket_has_full_control(self) -> None:
        """https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-ownership-error-responses.html
        https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html, x-amz-object-ownership"""
        at = {"Bucket": self.name, "Key": "k"}
        self.alice.put_bucket_acl(Bucket=self.name, GrantWrite=f'id={self.ids["bob"]}')
        self.bob.put_object(**at, ACL="public-read")
        self.alice.put_bucket_acl(Bucket=self.name, GrantFullControl=f'id={self.ids["alice"]}')
        self.own("BucketOwnerEnforced")
        acl = self.alice.get_object_acl(**at)
        self.assertEqual((acl["Owner"]["ID"], self.grants(acl)), (self.ids["alice"], [("alice", "FULL_CONTROL")]))
        self.alice.put_object_acl(**at, AccessControlPolicy={"Owner": acl["Owner"], "Grants": acl["Grants"]})
        self.alice.put_object(**at, GrantFullControl=f'id={self.ids["alice"]}')
        self.assert_error("AccessControlListNotSupported", 400, self.alice.put_object, **at,
                          GrantFullControl=f'id={self.ids["bob"]}')

    def test_public_access_can_be_blocked(self) -> None:
        self.assert_error("NoSuchPublicAccessBlockConfiguration", 404, self.alice.get_public_access_block,
                          Bucket=self.name)
        self.alice.put_object(Bucket=self.name, Key="open", Body=b"o", ACL="public-read")
        self.block(IgnorePublicAcls=True)
        self.denied(self.anyone.get_object, Key="open")
        self.block(BlockPublicAcls=True)
        self.assertEqual(self.read(self.anyone, "open"), b"o")
        self.denied(self.alice.put_object, Key="k", Body=b"", ACL="public-read")
        self.denied(self.alice.put_object_acl, Key="open", ACL="authenticated-read")
        self.denied(self.alice.put_bucket_acl, ACL="public-read")
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"", ACL="private")
        policy = ('{"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", '
                  f'"Resource": "arn:aws:s3:::{self.name}/*"}}]}}')
        self.block(BlockPublicPolicy=True)
        self.denied(self.alice.put_bucket_policy, Policy=policy)
        self.block()
        self.alice.put_bucket_policy(Bucket=self.name, Policy=policy)
        self.assertEqual(self.read(self.anyone, "k"), b"")
        self.block(RestrictPublicBuckets=True)
        self.denied(self.anyone.get_object, Key="k")
        self.denied(self.bob.get_object, Key="k")
        self.alice.delete_public_access_block(Bucket=self.name)
        self.assertEqual(self.read(self.anyone, "k"), b"")

    def test_a_policy_for_the_anonymous_id_is_public(self) -> None:
        self.block(BlockPublicPolicy=True)
        self.denied(self.alice.put_bucket_policy, Policy=json.dumps({"Statement": {
            "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{self.name}/*",
            "Condition": {"StringEquals": {"aws:userid": "anonymous"}}}}))

    def test_creating_a_bucket_again_does_not_open_it(self) -> None:
        self.block(BlockPublicAcls=True)
        self.denied(self.alice.create_bucket, ACL="public-read-write")
        self.denied(self.anyone.list_objects_v2)
        self.alice.create_bucket(Bucket=self.name)

    def test_ignored_grants_are_not_shown(self) -> None:
        self.alice.put_bucket_acl(Bucket=self.name, ACL="public-read")
        self.alice.put_object(Bucket=self.name, Key="k", Body=b"", ACL="authenticated-read")
        for ignored, types in ((True, ["CanonicalUser"]), (False, ["CanonicalUser", "Group"])):
            self.block(IgnorePublicAcls=ignored)
            of_object = self.alice.get_object_acl(Bucket=self.name, Key="k")
            for acl in (self.alice.get_bucket_acl(Bucket=self.name), of_object):
                self.assertEqual(sorted(grant["Grantee"]["Type"] for grant in acl["Grants"]), types)

    def block(self, **flags: bool) -> None:
        names = ("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets")
        wanted = {name: flags.get(name, False) for name in names}
        self.alice.put_public_access_block(Bucket=self.name, PublicAccessBlockConfiguration=wanted)
        self.assertEqual(self.alice.get_public_access_block(Bucket=self.name)["PublicAccessBlockConfiguration"],
                         wanted)

    def test_a_policy_can_ask_for_the_tags_of_an_object(self) -> None:
        for key, tags in (("a", "open=yes"), ("b", "open=no"), ("c", "")):
            self.alice.put_object(Bucket=self.name, Key=key, Body=b"x", Tagging=tags)
        self.alice.put_bucket_policy(Bucket=self.name, Policy=(
            '{"Statement": [{"Effect": "Allow", "Principal": "*", "Action": ["s3:GetObject", "s3:*ObjectTagging"], '
            f'"Resource": "arn:aws:s3:::{self.name}/*", '
            '"Condition": {"StringEquals": {"s3:ExistingObjectTag/open": "yes"}}}]}'))
        self.assertEqual(self.read(self.anyone, "a"), b"x")
        self.assertEqual(self.anyone.get_object_tagging(Bucket=self.name, Key="a")["TagSet"],
                         [{"Key": "open", "Value": "yes"}])
        for key in ("b", "c", "none"):
            self.denied(self.anyone.get_object, Key=key)
            self.denied(self.anyone.put_object_tagging, Key=key, Tagging={"TagSet": []})
        self.assertEqual(self.read(self.alice, "b"), b"x")
        self.anyone.put_object_tagging(Bucket=self.name, Key="a", Tagging={"TagSet": []})
        self.denied(self.anyone.get_object, Key="a")


class AclOnThreeNodes(AclOnOneNode):
    NODES = 3

    def test_a_block_holds_on_a_node_that_knows_the_bucket_from_before(self) -> None:
        other = self.client("alice", node=1)
        other.head_bucket(Bucket=self.name)
        self.block(BlockPublicAcls=True)
        self.denied(other.put_bucket_acl, ACL="public-read-write")

    def test_a_block_ends_on_all_nodes(self) -> None:
        self.alice.put_public_access_block(Bucket=self.name, PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        self.denied(self.alice.put_object, Key="a", ACL="public-read")
        self.client("alice", node=1).delete_public_access_block(Bucket=self.name)
        self.alice.put_object(Bucket=self.name, Key="a", Body=b"a", ACL="public-read")
        self.assertEqual(self.read(self.anyone, "a"), b"a")


if __name__ == "__main__":
    unittest.main()
