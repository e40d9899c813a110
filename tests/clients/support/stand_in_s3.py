"""An S3 server in memory, with the habits that the documents of AWS, Cloudflare R2, Backblaze B2 and Google describe.

https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
https://developers.cloudflare.com/r2/api/s3/api/
https://www.backblaze.com/docs/cloud-storage-s3-compatible-api
https://cloud.google.com/storage/docs/transcoding
"""

import base64
import dataclasses
import datetime
import gzip
import hashlib
import hmac
import http.server
import itertools
import re
import threading
import time
import typing
import urllib.parse
from xml.sax.saxutils import escape

ACCESS_KEY = "stand-in"
SECRET_KEY = "secret-of-the-stand-in"


@dataclasses.dataclass
class Habits:
    versions: typing.Literal["none", "kept", "ids_only"] = "none"
    locks_versions: bool = False
    refuses_tags: bool = False
    verifies_md5: bool = True
    hides_md5: bool = False  # in its ETags, as under SSE-KMS
    decompresses: bool = False  # unless the client accepts gzip
    region: str = "us-east-1"
    moved_to: "StandIn | None" = None
    domain: str = ""  # if set, the bucket must be in the host name
    session_token: str = ""  # that requests must have
    key_seconds: int = 3600  # for which the keys of a role work
    slows_down: typing.Callable[["Request"], bool] = lambda request: False


@dataclasses.dataclass
class Request:
    method: str
    host: str
    key: str
    query: dict[str, str]
    headers: dict[str, str]
    body: bytes


@dataclasses.dataclass
class Version:
    id: str
    body: bytes | None  # None: a delete marker
    etag: str = ""
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass
class Reply:
    status: int = 200
    body: bytes = b""
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


def elements(**texts: object) -> str:
    return "".join(f"<{name}>{escape(str(text))}</{name}>" for name, text in texts.items())


def document(root: str, inside: str, status: int = 200) -> Reply:
    return Reply(status, f"<{root}>{inside}</{root}>".encode())


def error(status: int, code: str, **more: str) -> Reply:
    return document("Error", elements(Code=code, Message=code, **more), status)


def signature_of(request: Request, path: str, scope: str, names: str) -> str:
    query = "&".join(sorted(f"{urllib.parse.quote(name, safe='')}={urllib.parse.quote(value, safe='')}"
                            for name, value in request.query.items()))
    headers = "".join(f"{name}:{request.headers[name]}\n" for name in names.split(";"))
    canonical = "\n".join([request.method, path, query, headers, names, request.headers["x-amz-content-sha256"]])
    key = f"AWS4{SECRET_KEY}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    text = ["AWS4-HMAC-SHA256", request.headers["x-amz-date"], scope, hashlib.sha256(canonical.encode()).hexdigest()]
    return hmac.digest(key, "\n".join(text).encode(), "sha256").hex()


class StandIn:
    """Has one bucket of any name. It is also a token service, and answers requests that were meant for a proxy."""

    def __init__(self, **habits: typing.Any) -> None:
        self.habits = Habits(**habits)
        self.objects: dict[str, list[Version]] = {}
        self.uploads: dict[str, tuple[Request, dict[int, bytes]]] = {}
        self.requests: list[Request] = []
        self.sent_bytes = 0  # of objects
        self.role_tokens: dict[str, float] = {}  # with the ends of their time
        self.web_tokens: list[str] = []
        self.numbers = itertools.count(1)
        self.lock = threading.Lock()
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def log_message(self, *unused: object) -> None:
                pass

            def serve(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
                headers = {name.lower(): value for name, value in self.headers.items()}
                with owner.lock:
                    reply = owner.answer(self.command, self.path, headers, body)
                self.send_response(reply.status)
                self.send_header("x-amz-request-id", "1")
                for name, value in {"Content-Length": str(len(reply.body)), **reply.headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(b"" if self.command == "HEAD" else reply.body)

            do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve  # noqa: N815

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self.server.server_port}"
        self.url = f"http://{self.address}"

    def __enter__(self) -> typing.Self:
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *unused: object) -> None:
        self.server.shutdown()
        self.server.server_close()

    def content(self, key: str) -> bytes | None:
        with self.lock:
            return self.objects[key][-1].body if key in self.objects else None

    def answer(self, method: str, target: str, headers: dict[str, str], body: bytes) -> Reply:
        url = urllib.parse.urlsplit(target)
        if "authorization" not in headers:
            return self.assume_role(dict(urllib.parse.parse_qsl(body.decode())))
        host = headers["host"]
        is_virtual = bool(self.habits.domain) and host.endswith("." + self.habits.domain)
        key = url.path[1:] if is_virtual else url.path[1:].partition("/")[2]
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        request = Request(method, host, urllib.parse.unquote(key), query, headers, body)
        self.requests.append(request)
        if self.habits.domain and not is_virtual:
            return error(403, "SecondLevelDomainForbidden")
        return self.refusal_of(request, url.path) or (self.on_object(request) if key else self.on_bucket(request))

    def assume_role(self, form: dict[str, str]) -> Reply:
        if form["Action"] != "AssumeRoleWithWebIdentity" or not form["RoleArn"].endswith("role/tiers"):
            return document("ErrorResponse", error(403, "AccessDenied").body.decode(), 403)
        self.web_tokens.append(form["WebIdentityToken"])
        token, seconds = f"token+{next(self.numbers)}", self.habits.key_seconds
        self.role_tokens[token] = time.monotonic() + seconds
        end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
        keys = elements(AccessKeyId=ACCESS_KEY, SecretAccessKey=SECRET_KEY, SessionToken=token,
                        Expiration=end.strftime("%Y-%m-%dT%H:%M:%SZ"))
        result = "AssumeRoleWithWebIdentityResult"
        return document("AssumeRoleWithWebIdentityResponse", f"<{result}><Credentials>{keys}</Credentials></{result}>")

    def refusal_of(self, request: Request, path: str) -> Reply | None:
        habits = self.habits
        if habits.moved_to:
            moved = error(301, "PermanentRedirect", Endpoint=habits.moved_to.address)
            moved.headers["x-amz-bucket-region"] = habits.moved_to.habits.region
            return moved
        signed = re.search(r"/(\S+), *SignedHeaders=(\S+), *Signature=(\S+)", request.headers["authorization"])
        assert signed
        if signed[1].split("/")[1] != habits.region:
            wrong = error(400, "AuthorizationHeaderMalformed", Region=habits.region)
            wrong.headers["x-amz-bucket-region"] = habits.region
            return wrong
        if "accept-encoding" in signed[2] or signature_of(request, path, signed[1], signed[2]) != signed[3]:
            return error(403, "SignatureDoesNotMatch")
        token = request.headers.get("x-amz-security-token", "")
        if token in self.role_tokens and self.role_tokens[token] < time.monotonic():
            return error(400, "ExpiredToken")
        if token not in self.role_tokens and token != habits.session_token:
            return error(403, "InvalidAccessKeyId")
        if habits.slows_down(request):
            return error(503, "SlowDown")
        names_version = "versionId" in request.query or "versions" in request.query
        has_tags = "x-amz-tagging" in request.headers or "tagging" in request.query
        if (names_version and habits.versions != "kept") or (has_tags and habits.refuses_tags):
            return error(501, "NotImplemented")
        digest = base64.b64encode(hashlib.md5(request.body).digest()).decode()
        if habits.verifies_md5 and request.headers.get("content-md5", digest) != digest:
            return error(400, "BadDigest")
        return None

    def on_bucket(self, request: Request) -> Reply:
        prefix = request.query.get("prefix", "")
        if "uploads" in request.query:
            return document("ListMultipartUploadsResult", "".join(
                f"<Upload>{elements(Key=begun.key, UploadId=name)}</Upload>"
                for name, (begun, _) in self.uploads.items() if begun.key.startswith(prefix)))
        of_versions = "versions" in request.query
        if not {"versions", "list-type", "max-keys"} & set(request.query):
            return error(501, "NotImplemented")
        found = ""
        for key, versions in sorted(self.objects.items()):
            if not key.startswith(prefix) or key <= request.query.get("start-after", ""):
                continue
            for each in versions[::-1] if of_versions else [it for it in versions[-1:] if it.body is not None]:
                name = "Contents" if not of_versions else "DeleteMarker" if each.body is None else "Version"
                more = {"VersionId": each.id, "IsLatest": str(each is versions[-1]).lower()} if of_versions else {}
                found += (f"<{name}>" + elements(Key=key, ETag=each.etag, Size=len(each.body or b""),
                                                 LastModified="2026-01-01T00:00:00.000Z", **more) + f"</{name}>")
        return document("ListVersionsResult" if of_versions else "ListBucketResult", found)

    def add(self, key: str, body: bytes | None, etag: str = "", headers: dict[str, str] | None = None) -> Reply:
        number = next(self.numbers)
        etag = f'"{number:032x}"' if self.habits.hides_md5 else f'"{etag}"'
        kept = {name: value for name, value in (headers or {}).items() if name == "content-encoding"}
        version = Version("" if self.habits.versions == "none" else f"v{number}", body, etag, kept)
        self.objects[key] = [*(self.objects.get(key, []) if self.habits.versions == "kept" else []), version]
        return Reply(200, b"", {"ETag": etag} | ({"x-amz-version-id": version.id} if version.id else {}))

    def on_upload(self, request: Request) -> Reply:
        name = request.query["uploadId"]
        if name not in self.uploads:
            return error(404, "NoSuchUpload")
        if request.method == "PUT":
            self.uploads[name][1][int(request.query["partNumber"])] = request.body
            return Reply(200, b"", {"ETag": f'"{hashlib.md5(request.body).hexdigest()}"'})
        begun, numbered = self.uploads.pop(name)
        if request.method == "DELETE":
            return Reply(204)
        parts = [numbered[number] for number in sorted(numbered)]
        digest = hashlib.md5(b"".join(hashlib.md5(part).digest() for part in parts)).hexdigest()
        reply = self.add(request.key, b"".join(parts), f"{digest}-{len(parts)}", begun.headers)
        reply.body = document("CompleteMultipartUploadResult", elements(ETag=reply.headers["ETag"])).body
        return reply

    def delete(self, request: Request) -> Reply:
        wanted = request.query.get("versionId")
        if wanted is None and self.habits.versions == "kept":
            return Reply(204, b"", self.add(request.key, None).headers | {"x-amz-delete-marker": "true"})
        if self.habits.locks_versions:
            return error(403, "AccessDenied")
        rest = [each for each in self.objects.pop(request.key, []) if wanted not in (None, each.id)]
        if rest:
            self.objects[request.key] = rest
        return Reply(204)

    def on_object(self, request: Request) -> Reply:
        if "uploadId" in request.query:
            return self.on_upload(request)
        if request.method == "POST":
            name = f"u{next(self.numbers)}"
            self.uploads[name] = (request, {})
            return document("InitiateMultipartUploadResult", elements(UploadId=name))
        if request.method == "DELETE":
            return self.delete(request)
        if "tagging" in request.query:
            return document("Tagging", "<TagSet/>")
        if request.method == "PUT":
            return self.add(request.key, request.body, hashlib.md5(request.body).hexdigest(), request.headers)
        wanted = request.query.get("versionId")
        found = [each for each in self.objects.get(request.key, []) if wanted in (None, each.id)]
        if not found or found[-1].body is None:
            return error(404, "NoSuchVersion" if wanted else "NoSuchKey")
        return self.read(request, found[-1], found[-1].body)

    def read(self, request: Request, version: Version, body: bytes) -> Reply:
        headers = {"ETag": version.etag, "Last-Modified": "Thu, 01 Jan 2026 00:00:00 GMT", **version.headers}
        if version.id:
            headers["x-amz-version-id"] = version.id
        if (self.habits.decompresses and headers.get("content-encoding") == "gzip"
                and "gzip" not in request.headers.get("accept-encoding", "")):
            del headers["content-encoding"]
            return Reply(200, gzip.decompress(body), headers | {"ETag": "W/" + version.etag})
        reply = Reply(200, body, headers)
        if wanted := re.fullmatch(r"bytes=(\d+)-(\d+)", request.headers.get("range", "")):
            first, last = int(wanted[1]), min(int(wanted[2]), len(body) - 1)
            if first > last:
                return error(416, "InvalidRange")
            reply = Reply(206, body[first:last + 1], headers | {"Content-Range": f"bytes {first}-{last}/{len(body)}"})
        self.sent_bytes += len(reply.body) if request.method == "GET" else 0
        return reply
