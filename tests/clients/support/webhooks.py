"""A receiver of webhooks on loopback."""

import http.server
import json
import typing
import urllib.parse

from support.api import Json


class Receiver(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    posts: typing.ClassVar[list[Json]] = []
    statuses: typing.ClassVar[dict[tuple[str, int], int]] = {}  # by key and size; default: 200

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        record = json.loads(body)["Records"][0]
        what = (urllib.parse.unquote_plus(record["s3"]["object"]["key"]), record["s3"]["object"].get("size", 0))
        status = self.statuses.get(what, 200)
        self.posts.append({"path": self.path, "headers": self.headers, "body": body, "record": record, "what": what,
                           "status": status})
        self.send_response(status)
        self.send_header("Location", "/redirected")
        self.close_connection = what[0] == "cut off"  # before the body that it has announced
        self.send_header("Content-Length", str(what[1] if self.close_connection else 0))
        self.end_headers()

    def log_message(self, *unused: typing.Any) -> None:
        pass
