"""CORS as browsers see it: rules set through one node, and what other nodes then answer to scripts of other sites."""

import typing
import unittest
import urllib.error
import urllib.request

from support.world import WorldTest

SHOP = "https://shop.example"
RULE = {"ID": "uploads", "AllowedOrigins": [SHOP, "http://*.test"], "AllowedMethods": ["PUT", "GET"],
        "AllowedHeaders": ["*"], "ExposeHeaders": ["ETag"], "MaxAgeSeconds": 600}


class CorsTest(WorldTest):
    NODES = 3

    def send(self, method: str, path: str, headers: dict[str, str], node: int = 0,
             body: bytes | None = None) -> tuple[int, typing.Any, bytes]:
        request = urllib.request.Request(self.world.nodes[node].s3 + path, body, headers, method=method)
        try:
            answer = self.world.open(request)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            return answer.status, answer.headers, answer.read()

    def preflight(self, bucket: str, method: str, node: int, origin: str = SHOP) -> tuple[int, typing.Any, bytes]:
        return self.send("OPTIONS", f"/{bucket}/a%20key", {
            "Origin": origin, "Access-Control-Request-Method": method,
            "Access-Control-Request-Headers": "content-type,x-amz-date"}, node)

    def test_a_change_counts_on_all_nodes_once_it_is_answered(self) -> None:
        bucket = self.bucket()
        for node in range(self.NODES):
            self.assertEqual(self.preflight(bucket, "PUT", node)[0], 403)
        for _ in range(3):
            self.s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": [RULE]})
            for node in range(self.NODES):
                status, headers, body = self.preflight(bucket, "PUT", node)
                self.assertEqual((status, body, headers["Access-Control-Allow-Origin"]), (200, b"", SHOP))
                self.assertEqual(self.world.s3(node).get_bucket_cors(Bucket=bucket)["CORSRules"], [RULE])
            self.s3.delete_bucket_cors(Bucket=bucket)
            for node in range(self.NODES):
                self.assertEqual(self.preflight(bucket, "PUT", node)[0], 403)
                self.assert_error("NoSuchCORSConfiguration", 404, self.world.s3(node).get_bucket_cors, Bucket=bucket)

    def test_a_script_uploads_and_reads_with_presigned_urls(self) -> None:
        bucket = self.bucket()
        self.s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": [RULE]})
        where = {"Bucket": bucket, "Key": "a key"}
        client, start = self.world.s3(signature_version="s3v4"), len(self.world.nodes[0].s3)
        for operation, method, body in (("put_object", "PUT", b"hello"), ("get_object", "GET", None)):
            path = client.generate_presigned_url(operation, where)[start:]
            asked = {"Origin": SHOP, "Access-Control-Request-Method": method}
            self.assertEqual(self.send("OPTIONS", path, asked)[0], 200)
            status, headers, read = self.send(method, path, {"Origin": SHOP}, body=body)
            self.assertEqual((status, read), (200, b"" if body else b"hello"))
            self.assertEqual(headers["Access-Control-Allow-Origin"], SHOP)
            self.assertEqual(headers["Access-Control-Expose-Headers"], "ETag")
        # An error can be read, too; by those whom a rule names.
        status, headers, _ = self.send("GET", f"/{bucket}/a", {"Origin": "http://www.test"})
        self.assertEqual((status, headers["Access-Control-Allow-Origin"]), (403, "http://www.test"))
        status, headers, _ = self.send("GET", f"/{bucket}/a", {"Origin": "https://www.test"})
        self.assertEqual((status, headers["Access-Control-Allow-Origin"]), (403, None))

    def test_wrong_rules(self) -> None:
        bucket = self.bucket()
        for change, code in (({"AllowedMethods": ["PATCH"]}, "InvalidRequest"),
                             ({"AllowedOrigins": []}, "MalformedXML"),
                             ({"AllowedOrigins": ["*.*"]}, "InvalidRequest"),
                             ({"ExposeHeaders": ["*"]}, "InvalidRequest")):
            self.assert_error(code, 400, self.s3.put_bucket_cors, Bucket=bucket,
                              CORSConfiguration={"CORSRules": [{**RULE, **change}]})


if __name__ == "__main__":
    unittest.main()
