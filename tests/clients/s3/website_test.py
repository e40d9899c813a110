"""Buckets as websites: what visitors get from every node of a cluster."""

import json
import os
import typing
import unittest

import urllib3
from support.world import WorldTest

DOMAIN = "web.drumlin.test"
PAGES = {"index.html": "home", "docs/index.html": "documents", "error.html": "sorry", "private/index.html": "secret"}
SITE = {"IndexDocument": {"Suffix": "index.html"}, "ErrorDocument": {"Key": "error.html"}}


class Website(WorldTest):
    NODES = 3
    SETTINGS = {"server.domains": "s3.drumlin.test", "server.website_domains": DOMAIN}
    pool: urllib3.PoolManager

    def setUp(self) -> None:
        super().setUp()
        self.pool = urllib3.PoolManager(ca_certs=self.world.cluster.ca)
        self.name = self.bucket()
        for key, text in PAGES.items():
            self.s3.put_object(Bucket=self.name, Key=key, Body=text.encode(), ContentType="text/html")

    def publish(self) -> None:
        objects = f"arn:aws:s3:::{self.name}/"
        self.s3.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": objects + "*"},
            {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": objects + "private/*"}]}))

    def configure(self, site: typing.Any) -> None:
        self.s3.put_bucket_website(Bucket=self.name, WebsiteConfiguration=site)

    def visit(self, path: str, node: int = 0, method: str = "GET",
              headers: dict[str, str] | None = None) -> urllib3.BaseHTTPResponse:
        return self.pool.request(method, self.world.nodes[node].s3 + path, redirect=False, retries=False,
                                 headers={**(headers or {}), "Host": f"{self.name}.{DOMAIN}"})

    def text(self, path: str, node: int = 0) -> tuple[int, str]:
        answer = self.visit(path, node)
        return answer.status, answer.headers.get("Location") or answer.data.decode()

    def test_a_redirect_comes_before_conditions(self) -> None:
        self.configure(SITE)
        self.publish()
        etag = self.s3.put_object(Bucket=self.name, Key="old", WebsiteRedirectLocation="/docs/")["ETag"]
        for headers in ({"If-None-Match": etag}, {"If-Match": '"other"'}, {"Range": "bytes=0-"}):
            self.assertEqual(self.visit("/old", headers=headers).status, 301, headers)

    def test_a_policy_knows_the_visitor_for_every_page(self) -> None:
        self.configure(SITE)
        self.s3.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{self.name}/*",
             "Condition": {"StringEquals": {"aws:Referer": "cdn"}}}]}))
        self.assertEqual(self.visit("/docs", headers={"Referer": "cdn"}).status, 302)
        self.assertEqual(self.visit("/none", headers={"Referer": "cdn"}).data, b"sorry")
        self.assertNotIn(b"sorry", self.visit("/none").data)

    def test_a_site(self) -> None:
        self.configure(SITE)
        self.assertEqual(self.s3.get_bucket_website(Bucket=self.name)["IndexDocument"], SITE["IndexDocument"])
        self.assertEqual(self.visit("/").status, 403)  # nobody may read yet
        self.publish()
        for node in range(self.NODES):
            self.assertEqual(self.text("/", node), (200, "home"))
            self.assertEqual(self.text("/docs", node), (302, "/docs/"))
            self.assertEqual(self.text("/docs/", node), (200, "documents"))
            # Who may not list the bucket is not told that there is no such page.
            self.assertEqual(self.text("/none", node), (403, "sorry"))
            self.assertEqual(self.text("/private/", node), (403, "sorry"))
            self.assertEqual(self.text("/private", node), (403, "sorry"))
        home = self.visit("/")
        self.assertEqual(home.headers["Content-Type"], "text/html")
        same = self.visit("/", headers={"If-None-Match": home.headers["ETag"]})
        self.assertEqual((same.status, same.data), (304, b""))
        part = self.visit("/", headers={"Range": "bytes=1-2"})
        self.assertEqual((part.status, part.data), (206, b"om"))
        beyond = self.visit("/", headers={"Range": "bytes=4-"})
        self.assertEqual((beyond.status, beyond.headers["Content-Range"]), (416, "bytes */4"))
        head = self.visit("/", method="HEAD")
        self.assertEqual((head.status, head.headers["Content-Length"], head.data), (200, "4", b""))
        for method in ("PUT", "POST", "DELETE"):
            answer = self.visit("/index.html", method=method)
            self.assertEqual((answer.status, answer.headers["Allow"]), (405, "GET, HEAD"))
        large = os.urandom(5 << 20)
        self.s3.put_object(Bucket=self.name, Key="large", Body=large)
        self.assertEqual(self.visit("/large", self.NODES - 1).data, large)
        # No other operation can be reached, signed or not.
        self.assertEqual(self.text("/?acl"), (200, "home"))
        signed = self.world.signed("GET", "/private/index.html")
        self.assertEqual(self.visit("/private/index.html", headers=signed).status, 403)

    def test_a_change_counts_on_all_nodes_once_it_is_answered(self) -> None:
        self.publish()
        for _ in range(3):
            self.configure(SITE)
            for node in range(self.NODES):
                self.assertEqual(self.text("/", node), (200, "home"))
            self.configure({"RedirectAllRequestsTo": {"HostName": "example.org", "Protocol": "https"}})
            for node in range(self.NODES):
                self.assertEqual(self.text("/a?b=c", node), (301, "https://example.org/a?b=c"))
            self.s3.delete_bucket_website(Bucket=self.name)
            for node in range(self.NODES):
                status, page = self.text("/", node)
                self.assertEqual(status, 404)
                self.assertIn("<li>Code: NoSuchWebsiteConfiguration</li>", page)

    def test_a_bucket_that_is_named_like_the_endpoint_gets_no_token(self) -> None:
        host = "endpoint.drumlin.test"
        self.s3.create_bucket(Bucket=host)
        self.s3.put_bucket_website(Bucket=host, WebsiteConfiguration={"RedirectAllRequestsTo": {"HostName": "a.test"}})
        for query, redirects in (("Action=edit", True), ("Action=AssumeRoleWithWebIdentity&WebIdentityToken=t", False)):
            answer = self.pool.request("GET", f"{self.world.nodes[0].s3}/?{query}", headers={"Host": host},
                                       redirect=False, retries=False)
            self.assertEqual("Location" in answer.headers, redirects, query)

    def test_pages_that_have_moved(self) -> None:
        self.publish()
        self.configure(SITE)
        self.s3.put_object(Bucket=self.name, Key="old", WebsiteRedirectLocation="/docs/")
        self.assertEqual(self.text("/old"), (301, "/docs/"))
        self.assertEqual(self.s3.head_object(Bucket=self.name, Key="old")["WebsiteRedirectLocation"], "/docs/")
        # A copy does not inherit it.
        where = {"Bucket": self.name, "Key": "old"}
        self.s3.copy_object(Bucket=self.name, Key="copy", CopySource=where)
        self.assertNotIn("WebsiteRedirectLocation", self.s3.head_object(Bucket=self.name, Key="copy"))
        self.s3.copy_object(Bucket=self.name, Key="copy", CopySource=where, WebsiteRedirectLocation="https://a.test/")
        self.assertEqual(self.text("/copy"), (301, "https://a.test/"))
        self.s3.copy_object(Bucket=self.name, Key="old", CopySource=where, WebsiteRedirectLocation="/new")
        self.assertEqual(self.text("/old"), (301, "/new"))
        self.assert_error("InvalidRedirectLocation", 400, self.s3.put_object, Bucket=self.name, Key="x",
                          WebsiteRedirectLocation="new")


if __name__ == "__main__":
    unittest.main()
