"""A page of another origin that uploads from a browser, headless Chromium: by a presigned URL and by a form."""

import functools
import http.server
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import unittest

from support.console import CHROMIUM
from support.world import WorldTest

PAGE = """<!doctype html><title>upload</title><pre id="out">nothing yet</pre><script>
const asked = %s;
async function run() {
  const put = await fetch(asked.put, {method: "PUT", body: "from a script", headers: {"Content-Type": "text/plain"}});
  const form = new FormData();
  for (const [name, value] of Object.entries(asked.form.fields)) form.append(name, value);
  form.append("file", new Blob(["from a form"]), "a file.txt");
  const posted = await fetch(asked.form.url, {method: "POST", body: form});
  const got = await fetch(asked.get);
  return [put.status, put.headers.get("ETag") !== null, posted.status, await got.text()];
}
run().catch(error => ["failed", String(error)]).then(result => {
  document.getElementById("out").textContent = "result " + JSON.stringify(result) + " end";
});
</script>"""


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, format: str, *_: object) -> None:
        pass


class BrowserTest(WorldTest):
    def setUp(self) -> None:
        super().setUp()
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        handler = functools.partial(Quiet, directory=self.directory)
        self.pages = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=self.pages.serve_forever, daemon=True).start()
        self.addCleanup(self.pages.server_close)
        self.addCleanup(self.pages.shutdown)
        self.origin = f"http://127.0.0.1:{self.pages.server_port}"

    def show(self, asked: dict[str, object]) -> list[object]:
        """What the page has to tell once its script is done."""
        with open(os.path.join(self.directory, "upload.html"), "w", encoding="utf-8") as file:
            file.write(PAGE % json.dumps(asked))
        with tempfile.TemporaryDirectory() as profile:
            done = subprocess.run([str(CHROMIUM), "--headless=new", "--no-sandbox", "--disable-gpu", "--dump-dom",
                                   "--disable-dev-shm-usage", "--virtual-time-budget=20000", "--no-first-run",
                                   "--disable-background-networking", "--disable-component-update",
                                   "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                                   f"--user-data-dir={profile}",
                                   self.origin + "/upload.html"], capture_output=True, text=True, timeout=120,
                                  check=False)
        found = re.search(r"result (.*) end", done.stdout)
        self.assertIsNotNone(found, done.stdout[-2000:] + done.stderr[-2000:])
        return list(json.loads(found[1])) if found else []

    def test_uploads_from_another_origin(self) -> None:
        bucket = self.bucket()
        rule = {"AllowedOrigins": [self.origin], "AllowedMethods": ["PUT", "POST", "GET"], "AllowedHeaders": ["*"],
                "ExposeHeaders": ["ETag"]}
        client = self.world.s3(signature_version="s3v4")
        asked = {
            "put": client.generate_presigned_url(
                "put_object", {"Bucket": bucket, "Key": "script", "ContentType": "text/plain"}),
            "get": client.generate_presigned_url("get_object", {"Bucket": bucket, "Key": "script"}),
            "form": client.generate_presigned_post(bucket, "forms/${filename}")}
        self.assertEqual(self.show(asked)[0], "failed")  # No rule of the bucket allows it.
        self.s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": [rule]})
        self.assertEqual(self.show(asked), [200, True, 204, "from a script"])
        body = self.s3.get_object(Bucket=bucket, Key="forms/a file.txt")["Body"].read()
        self.assertEqual(body, b"from a form")


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()
