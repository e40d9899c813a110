"""What the console corrects or explains. The browser's steps are in js/console/explained.mjs."""

import struct
import sys
import unittest
import zlib

from support.console import CHROMIUM, WithConsole
from support.sessions import send
from support.tenants import WithTenants, allow


def grey_png(side: int) -> bytes:
    def chunk(kind: bytes, content: bytes) -> bytes:
        return struct.pack(">I", len(content)) + kind + content + struct.pack(">I", zlib.crc32(kind + content))

    rows = (b"\0" + bytes(range(side))) * side
    return (b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", struct.pack(">IIBBBBB", side, side, 8, 0, 0, 0, 0))
            + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b""))


class ConsoleExplains(WithConsole, WithTenants):
    NODES = 1
    MORE_SETTINGS = {"encryption.by_default": "true"}

    def test_origins_are_saved_as_browsers_send_them(self) -> None:
        bucket = self.bucket()
        stored = {"AllowedOrigins": ["https://stored.example/"], "AllowedMethods": ["GET"]}
        self.s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": [stored]})
        self.play("correctedOrigins", bucket=bucket)
        self.assertEqual([rule["AllowedOrigins"] for rule in self.s3.get_bucket_cors(Bucket=bucket)["CORSRules"]], [
            stored["AllowedOrigins"],
            ["https://a.example", "http://b.example", "https://*.c.example", "*.d.example",
             "https://xn--bcher-kva.example:8443", "app://Local"]])
        asked = {"Origin": "https://a.example", "Access-Control-Request-Method": "GET"}
        self.assertEqual(send("OPTIONS", f"{self.world.nodes[0].s3}/{bucket}/k", headers=asked).status, 200)

    def test_a_folder_beyond_the_limit_of_an_archive(self) -> None:
        bucket = self.bucket()
        # Long names reach their limit with far fewer objects than the limit of those.
        for thousand in range(17):
            self.expect(200, None, "POST", "/v1/batch", {"operations": [
                {"bucket": bucket, "key": f"many/{thousand}-{n}".ljust(1024, "x"), "value": ""} for n in range(1000)]})
        self.play("refusedArchive", bucket=bucket)

    def test_a_user_who_is_limited_to_a_prefix_gets_no_empty_tabs(self) -> None:
        bucket = self.bucket()
        self.expect(201, None, "PUT", f"/v1/kv/{bucket}")
        arn = f"arn:aws:s3:::{bucket}"
        user = self.new_user(
            "dana", allow("s3:ListBucket", Resource=arn, Condition={"StringLike": {"s3:prefix": "home/*"}}),
            allow("s3:*", Resource=f"{arn}/home/*"), allow("kv:ListKeys", "kv:GetValue"))
        self.play("tabsOfLimitedUser", bucket=bucket, accessKey=user.key[0], secretKey=user.key[1])

    def test_an_image_is_recognized_by_its_content(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="untyped", Body=grey_png(200))
        self.s3.put_object(Bucket=bucket, Key="from-curl", Body=grey_png(200),
                           ContentType="application/x-www-form-urlencoded")
        self.s3.put_object(Bucket=bucket, Key="text", Body=b"GIF89a is a format", ContentType="text/plain")
        self.play("previewsWithoutType", bucket=bucket)


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()
