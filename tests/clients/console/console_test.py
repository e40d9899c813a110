"""The console in headless Chromium, against three nodes. The browser's steps are in js/console.

Every scenario also fails on a script error, an alert, a violation of the content security policy, or a request to
another origin. With CONSOLE_FROM_DISK=1 the browser gets the files of src/console/assets instead of the embedded ones.
"""

import gzip
import json
import os
import posixpath
import re
import shlex
import subprocess
import sys
import unittest
import urllib.parse

from support.api import call_api
from support.console import CHROMIUM, WithConsole
from support.files import await_coding
from support.world import BINARY, cluster, needs_large_bodies

from growing import admin  # isort: skip

MARKUP = "<img src=x onerror=alert(1)>"
SCRIPT = "<script>localStorage.setItem('ran', 'yes')</script>"


class ConsoleTest(WithConsole):
    NODES = 3

    def put(self, target: str, body: str = "") -> None:
        status, answer = call_api(self.world, "PUT", target, body.encode())
        self.assertLess(status, 300, answer)

    def read(self, bucket: str, key: str) -> bytes:
        return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()

    def test_assets_are_small_and_have_a_strict_policy(self) -> None:
        names, compressed = ["index.html"], 0
        for name in names:
            with self.world.open(f"{self.world.nodes[0].api}/console/{name}") as answer:
                policy, body = answer.headers["Content-Security-Policy"], answer.read()
            self.assertIn("default-src 'none'", policy)
            self.assertLessEqual({source for rule in policy.split(";") for source in rule.split()[1:]},
                                 {"'none'", "'self'", "data:"})
            compressed += len(gzip.compress(body))
            code = re.sub(r"/\*.*?\*/", "", body.decode(), flags=re.DOTALL)
            for target in re.findall(r"""(?:from |href=|src=)["']([^"']+\.(?:js|css|svg))["']""", code):
                path = posixpath.normpath(posixpath.join(posixpath.dirname(name), target))
                if path not in names:
                    names.append(path)
        self.assertIn("preact/preact.js", names)
        print(f"{len(names)} files, {compressed} bytes with gzip", file=sys.stderr)
        self.assertLessEqual(compressed, 200_000)

    def test_sign_in_with_a_key_and_the_keyboard_alone(self) -> None:
        keys = self.world.cluster.keys
        self.play("keyboardAlone", access_key=keys["access_key"], secret_key=keys["secret_key"])
        self.s3.head_bucket(Bucket="keyboard")

    def test_sign_in_with_openid_connect(self) -> None:
        self.play("singleSignOn")

    @needs_large_bodies
    def test_upload_100_mib_in_parts(self) -> None:
        path, content = os.path.join(self.world.directory, "large.bin"), os.urandom(100 << 20)
        with open(path, "wb") as file:
            file.write(content)
        self.play("uploadLargeFile", path=path)
        self.assertRegex(self.s3.head_object(Bucket="large", Key="large.bin")["ETag"], '-13"$')
        self.assertTrue(self.read("large", "large.bin") == content)

    def test_drop_replace_download_share_and_delete(self) -> None:
        self.play("dropAndReplace")
        self.assert_error("404", 404, self.s3.head_bucket, Bucket="dropped")

    def test_unusual_keys(self) -> None:
        keys = ["/a+b c%20&?#=//ü ", "x/../y", "control\x01\n"]
        self.s3.create_bucket(Bucket="unusual")
        for key in keys:
            self.put("/v1/s3/unusual/" + urllib.parse.quote(key, safe=""), "content")
        self.play("unusualKeys", keys=json.dumps(keys))
        self.assertEqual(self.s3.list_objects_v2(Bucket="unusual")["KeyCount"], 0)

    def test_undelete_and_restore_a_version(self) -> None:
        self.play("undelete")
        self.assertEqual(self.read("versions", "draft.txt"), b"first draft")
        versions = self.s3.list_object_versions(Bucket="versions")
        self.assertEqual((len(versions["Versions"]), versions.get("DeleteMarkers")), (3, None))

    def test_pages_of_a_folder(self) -> None:
        self.s3.create_bucket(Bucket="pages")
        for number in range(105):
            self.put(f"/v1/s3/pages/key-{number:03}")
        self.play("pageThrough")

    def test_tags_locks_lifecycle_and_policy(self) -> None:
        self.play("changeSettings")
        contract = {"Bucket": "settings", "Key": "contract.txt"}
        self.assertEqual(self.s3.get_object_tagging(**contract)["TagSet"], [{"Key": "state", "Value": "final"}])
        head = self.s3.head_object(**contract)
        self.assertEqual((head["ObjectLockRetainUntilDate"].year, head["ObjectLockLegalHoldStatus"]), (2099, "ON"))
        self.assertEqual(self.s3.get_bucket_tagging(Bucket="settings")["TagSet"], [{"Key": "team", "Value": "legal"}])
        self.assertEqual(self.s3.get_bucket_lifecycle_configuration(Bucket="settings")["Rules"], [
            {"ID": "logs", "Filter": {"Prefix": "logs/"}, "Status": "Disabled", "Expiration": {"Days": 30}}])
        with self.world.open(self.world.nodes[0].s3 + "/settings/contract.txt") as anonymous:
            self.assertEqual(anonymous.read(), b"signed")

    def test_values_and_live_changes(self) -> None:
        self.play("editValues", lambda _: self.put("/v1/kv/config/app/color", os.urandom(4).hex()))

    def test_user_with_a_quota(self) -> None:
        self.s3.create_bucket(Bucket="roots")
        self.play("userWithQuota")
        self.assertEqual(self.s3.list_objects_v2(Bucket="carols")["KeyCount"], 0)

    def test_tenant(self) -> None:
        self.play("tenant")

    def test_killed_node_and_its_return(self) -> None:
        self.play("killedNode", lambda step: getattr(self.world.nodes[2], step)())

    def test_join_and_drain(self) -> None:
        def join(command: str) -> None:
            chosen = {"drumlin": BINARY, "DIRECTORY": os.path.join(self.world.directory, "joined"),
                      "ADDRESS": cluster.HOST}
            words = [chosen.get(word, word) for word in shlex.split(command)]
            node = self.enterContext(subprocess.Popen([*words, "--port", str(cluster.free_port())],
                                                      stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            self.addCleanup(node.kill)

        self.play("joinAndDrain", join)

    @needs_large_bodies
    def test_erasure_coding_and_a_missing_drive(self) -> None:
        node, drive = self.world.nodes[0], os.path.join(self.world.directory, MARKUP)
        os.mkdir(drive)
        self.s3.create_bucket(Bucket="coded")
        self.s3.put_object(Bucket="coded", Key="large", Body=bytes(4 << 20))
        admin(node, "drive", "add", drive)
        self.addCleanup(admin, node, "coding", "off", "--now")
        # Without --force it is refused while fragments are at risk, and the later tests need a healthy cluster.
        self.addCleanup(admin, node, "drive", "remove", drive, "--force")
        admin(node, "coding", "4+2", "--now")
        await_coding(self.world, coded_bodies=1)
        self.play("capacity", lambda _: os.remove(os.path.join(drive, "drumlin-drive")), drive=MARKUP)

    def test_a_transaction_and_its_entry_in_the_log(self) -> None:
        self.put("/v1/kv/steps")
        self.play("internals")

    def test_loading_and_failure(self) -> None:
        self.play("loadingAndFailure")

    def test_whole_navigation_is_accessible_and_fits_a_phone(self) -> None:
        self.assertEqual(self.play("everySection"), 15)

    def test_markup_is_text(self) -> None:
        def write(_: str) -> None:
            self.s3.put_object(Bucket="markup", Key=MARKUP, Body=MARKUP, Metadata={"note": MARKUP}, ContentType=MARKUP)
            self.put("/v1/kv/markup/" + urllib.parse.quote(MARKUP), MARKUP)

        self.s3.create_bucket(Bucket="markup")
        self.s3.put_bucket_versioning(Bucket="markup", VersioningConfiguration={"Status": "Enabled"})
        self.s3.put_object(Bucket="markup", Key=f"{MARKUP}/{MARKUP}")
        self.s3.create_multipart_upload(Bucket="markup", Key=MARKUP)
        self.s3.put_bucket_lifecycle_configuration(Bucket="markup", LifecycleConfiguration={"Rules": [
            {"ID": MARKUP, "Filter": {"Prefix": MARKUP}, "Status": "Enabled", "Expiration": {"Days": 9}}]})
        self.put("/v1/policies/markup", json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::markup/{MARKUP}"}]}))
        self.put("/v1/kv/markup")
        write("")
        self.play("markupIsText", write, markup=MARKUP)

    def test_stored_html_and_svg_do_not_run(self) -> None:
        self.s3.create_bucket(Bucket="active")
        svg = f'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">{SCRIPT}</svg>'
        for key, kind, body in (("page.html", "text/html", SCRIPT), ("image.svg", "image/svg+xml", svg),
                                ("plain.txt", "text/plain", SCRIPT)):
            self.s3.put_object(Bucket="active", Key=key, ContentType=kind, Body=body)
        self.play("storedFilesDoNotRun")


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()
