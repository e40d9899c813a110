"""Indexes on metadata, tags and JSON fields, and searches in them."""

import json
import random
import typing
import unittest

from support.api import WithApi, call_api, eventually


class Search(WithApi):
    NODES = 3

    def setUp(self) -> None:
        super().setUp()
        self.at = {"bucket": self.name}

    def use_namespace(self) -> None:
        self.api(201, "PUT", "/v1/kv/" + self.name)
        self.at = {"namespace": self.name}

    def ask(self, status: int, method: str, path: str, **parameters: typing.Any) -> typing.Any:
        return next(iter(self.api(status, method, path, **{**self.at, **parameters})), None)

    def index(self, name: str, field: str, **parameters: str) -> None:
        self.ask(204, "PUT", "/v1/indexes/" + name, field=field, **parameters)
        eventually(lambda: all(each["ready"] for each in self.ask(200, "GET", "/v1/indexes")["indexes"]))

    def find(self, *where: str, **parameters: typing.Any) -> list[str]:
        keys: list[str] = []
        for _ in range(1000):
            page = self.ask(200, "GET", "/v1/search", where=where, **parameters)
            keys += [each["key"] for each in page["objects"]]
            if "next" not in page:
                return keys
            parameters["after"] = page["next"]
        raise AssertionError("the pages do not end")

    def test_metadata_tags_and_versions(self) -> None:
        self.alice.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        self.alice.put_object(Bucket=self.name, Key="old", Body=b"1", Metadata={"Camera": "leica"}, Tagging="state=new")
        self.index("camera", "meta:X-Amz-Meta-Camera")
        self.index("state", "tag:state")
        self.index("largest", "size", order="descending")
        self.alice.put_object(Bucket=self.name, Key="young", Body=b"22", Metadata={"camera": "leica m"})
        self.assertEqual(self.find("camera = leica"), ["old"])
        self.assertEqual(self.find("camera^=lei", order="largest"), ["young", "old"])
        self.alice.put_object_tagging(Bucket=self.name, Key="old",
                                      Tagging={"TagSet": [{"Key": "state", "Value": "grün"}]})
        self.assertEqual((self.find("state=new"), self.find("state=grün")), ([], ["old"]))
        marker = self.alice.delete_object(Bucket=self.name, Key="old")["VersionId"]
        self.assertEqual(self.find(order="state"), [])
        self.alice.delete_object(Bucket=self.name, Key="old", VersionId=marker)
        self.assertEqual(self.find(order="state"), ["old"])
        self.index("state", "meta:camera")
        self.assertEqual(self.find(order="state"), ["old", "young"])

    def test_json_fields_against_a_plain_filter(self) -> None:
        self.use_namespace()
        rng = random.Random(1)
        people: dict[str, tuple[float, str]] = {}

        def write() -> None:
            some = {f"p{rng.randrange(6000)}": (rng.uniform(-50, 50), f"c{rng.randrange(300)}") for _ in range(1000)}
            people.update(some)
            self.api(200, "POST", "/v1/batch", json.dumps({**self.at, "operations": [
                {"key": key, "value": json.dumps({"score": score, "home": {"city": city}})}
                for key, (score, city) in some.items()]}).encode())

        for _ in range(4):
            write()
        self.ask(204, "PUT", "/v1/indexes/score", field="json:/score", type="number")
        write()
        self.index("city", "json:/home/city")
        write()
        by_score = sorted(people, key=lambda key: people[key][0])
        self.assertEqual(self.find(order="score"), by_score)
        self.assertEqual(self.find("score>=-3", "score<4.5", limit=97),
                         [k for k in by_score if -3 <= people[k][0] < 4.5])
        self.assertEqual(self.find("city=c7", order="score", limit=3), [k for k in by_score if people[k][1] == "c7"])
        self.assertEqual(self.find(order="score", prefix="p12"), [k for k in by_score if k.startswith("p12")])
        for key in by_score[::200]:
            self.assertEqual(self.find(f"score={people[key][0]!r}"), [key])

    def test_values_as_programs_write_them(self) -> None:
        self.use_namespace()
        self.index("n", "json:/n", type="number")
        values = {"bom": '{"n": 1}\r\n'.encode("utf-8-sig"), "utf16": '{"n": 2}'.encode("utf-16"),
                  "power": b'{"n": 4e0}', "null": b'{"n": null}', "list": b'{"n": [1]}', "cut": b'{"n": 1',
                  "binary": b"\xff\x00", "deep": b"[" * 100000, "empty": b"", "text": b'{"n": "3"}'}
        for key, value in values.items():
            self.api(204, "PUT", f"/v1/kv/{self.name}/{key}", value)
        upload = {"Bucket": self.name, "Key": "parts"}
        upload["UploadId"] = self.alice.create_multipart_upload(**upload)["UploadId"]
        etag = self.alice.upload_part(**upload, PartNumber=1, Body=b'{"n": 5}')["ETag"]
        self.alice.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        self.api(200, "POST", "/v1/transactions", json.dumps({"writes": [
            {**self.at, "key": "copy", "copy_from": {"bucket": self.name, "key": "parts"}}]}).encode())
        self.assertEqual(self.api(200, "GET", f"/v1/kv/{self.name}/copy"), [{"n": 5}])
        self.api(204, "PATCH", f"/v1/kv/{self.name}/text", ttl=3600000)
        self.assertEqual(self.find(order="n"), ["bom", "utf16", "text", "power", "copy"])
        self.api(204, "PATCH", f"/v1/kv/{self.name}/text", ttl=1)
        eventually(lambda: call_api(self.world, "GET", f"/v1/kv/{self.name}/text")[0] == 404)
        self.assertEqual(self.find("n=3"), [])

    def test_a_request_that_would_not_fit_an_entry_of_the_log_is_refused(self) -> None:
        self.api(201, "PUT", "/v1/kv/" + self.name, partitions=1)
        self.at = {"namespace": self.name}
        self.api(204, "PUT", f"/v1/kv/{self.name}/source", b"x" * 1_000_000)
        copies = [{"key": f"k{number}", "copy_from": {"key": "source"}} for number in range(70)]
        self.api(413, "POST", "/v1/transactions", json.dumps({**self.at, "writes": copies}).encode())
        for number in range(20):
            self.ask(204, "PUT", f"/v1/indexes/i{number}", field="json:/text")
        writes = [{"key": f"k{number}", "value": json.dumps({"text": "x" * 1030})} for number in range(3400)]
        for _ in range(self.NODES):  # one of them leads the partition
            self.api(413, "POST", "/v1/batch", json.dumps({**self.at, "operations": writes}).encode())

    def test_refusals(self) -> None:
        self.index("size", "size")
        for field in ("", "colour", "meta:", "json:/a", "size:big"):
            self.ask(400, "PUT", "/v1/indexes/bad", field=field)
        for where in ("size", "size!=1", "size=many", "size^=1", "none=1"):
            self.ask(400, "GET", "/v1/search", where=where)
        self.ask(400, "GET", "/v1/search", order="size", after="nonsense")
        self.ask(403, "GET", "/v1/search", user="bob", order="size")
        self.ask(403, "GET", "/v1/indexes", user="bob")
        self.ask(403, "DELETE", "/v1/indexes/size", user="bob")
        for number in range(20):
            self.ask(204 if number < 19 else 409, "PUT", f"/v1/indexes/i{number}", field="size")
        self.ask(204, "DELETE", "/v1/indexes/size")
        self.ask(400, "GET", "/v1/search", order="size")


if __name__ == "__main__":
    unittest.main()
