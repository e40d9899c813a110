"""Sessions of browsers on the API port: cookies, forged requests, stored pages, links and CORS."""

import concurrent.futures
import json
import unittest
import urllib.parse

from support.api import basic, eventually
from support.sessions import JSON_TYPE, SESSION_COOKIE, WithSessions, allow, send
from support.world import REGION, new_client

APP = "https://app.example.com"
PAGE = b"<script>fetch('/v1/users')</script>"


class Sessions(WithSessions):
    NODES = 3
    SETTINGS = {"server.cors_origins": APP, "server.trusted_proxies": "127.0.0.1"}
    TLS = False

    def test_the_cookie_is_hidden_from_scripts_and_other_sites(self) -> None:
        answer = self.post_key(200, self.root_key())
        cookie = answer.cookies()[SESSION_COOKIE]
        self.assertEqual((cookie["httponly"], cookie["samesite"], cookie["path"], cookie["max-age"], cookie["secure"]),
                         (True, "Strict", "/v1/", "43200", ""))
        self.assertNotIn(cookie.value.encode(), answer.body)
        self.assertEqual(answer.headers["Cache-Control"], "no-store")
        proxied = self.post_key(200, self.root_key(), {"X-Forwarded-Proto": "https"})
        self.assertTrue(proxied.cookies()[SESSION_COOKIE]["secure"])

    def test_all_nodes_accept_a_session_with_its_users_rights(self) -> None:
        session = self.sign_in(self.new_user("plain"))
        for node in range(self.NODES):
            url = self.world.nodes[node].api + "/v1/session"
            eventually(lambda url=url: send("GET", url, session).status == 200)  # type: ignore[misc]
            shown = self.ask(200, "GET", "/v1/session", session, node=node).json()
            self.assertEqual((shown["user"], shown["root"], shown["admin"]), ("plain", False, []))
        self.ask(403, "GET", "/v1/users", session)
        self.ask(403, "GET", "/v1/s3/" + self.bucket(), session)
        self.ask(200, "PUT", "/v1/s3/of-plain", session)

    def test_a_change_needs_the_token_of_its_own_session(self) -> None:
        session, other = self.sign_in(self.root_key()), self.sign_in(self.root_key())
        cookie = {"Cookie": session["Cookie"]}
        for method, target in (("PUT", "/v1/kv/forged"), ("PUT", "/v1/s3/forged"), ("POST", "/v1/verify"),
                               ("DELETE", "/v1/session")):
            for sent in (cookie, {**other, **cookie}):
                self.assertIn("x-drumlin-csrf", self.ask(403, method, target, sent).json()["message"])
        self.ask(404, "HEAD", "/v1/s3/forged", cookie)
        self.ask(201, "PUT", "/v1/kv/forged", session)

    def test_other_origins_cannot_use_the_cookie(self) -> None:
        session = self.sign_in(self.root_key())
        # Over plain http a browser sends only Origin.
        for sign in ({"Sec-Fetch-Site": "same-site"}, {"Sec-Fetch-Site": "cross-site"}, {"Origin": APP},
                     {"Origin": self.world.nodes[0].s3}, {"Origin": "null"}):
            self.ask(403, "GET", "/v1/users", {**session, **sign})
            self.ask(403, "PUT", "/v1/kv/elsewhere", {**session, **sign})
        self.ask(403, "GET", "/v1/watch?namespace=n", {**session, "Upgrade": "websocket", "Connection": "Upgrade"})
        for sign in ({"Sec-Fetch-Site": "same-origin"}, {"Sec-Fetch-Site": "none"},
                     {"Origin": self.world.nodes[0].api}):
            self.ask(200, "GET", "/v1/users", {**session, **sign})

    def test_other_origins_cannot_post_forms(self) -> None:
        remembered = {"Authorization": basic(self.root_key()), "Content-Type": "text/plain"}
        for sign in ({"Sec-Fetch-Site": "same-site"}, {"Origin": self.world.nodes[0].s3}):
            self.ask(403, "POST", "/v1/users", {**remembered, **sign}, {"name": "by-form"})
            self.post_key(403, self.root_key(), sign)
        self.as_root(404, "GET", "/v1/users/by-form")
        self.post_key(400, self.root_key(), {"Content-Type": "text/plain"})

    def test_only_the_cookie_as_it_was_issued_counts(self) -> None:
        cookie = self.sign_in(self.root_key())["Cookie"]
        middle = len(cookie) // 2
        altered = cookie[:middle] + ("B" if cookie[middle] == "A" else "A") + cookie[middle + 1:]
        # A session token is visible in every link.
        self.s3.put_object(Bucket=(bucket := self.bucket()), Key="k", Body=b"")
        link = self.as_root(200, "POST", f"/v1/links?bucket={bucket}&key=k").json()["url"]
        token = urllib.parse.parse_qs(urllib.parse.urlsplit(link).query)["X-Amz-Security-Token"][0]
        for sent in (altered, cookie[:-8], f"{cookie}; {cookie}", f"{SESSION_COOKIE}=", f"{SESSION_COOKIE}={token}"):
            self.ask(401, "GET", "/v1/session", {"Cookie": sent})
        self.ask(200, "GET", "/v1/session", {"Cookie": f"a=b; {cookie}; c"})

    def test_signing_out_removes_the_cookie(self) -> None:
        cookie = self.ask(204, "DELETE", "/v1/session", self.sign_in(self.root_key())).cookies()[SESSION_COOKIE]
        self.assertEqual((cookie.value, cookie["max-age"], cookie["path"]), ("", "0", "/v1/"))
        # The challenge Basic would open the browser's own prompt.
        challenge = self.ask(401, "GET", "/v1/session", {"x-drumlin-csrf": "none"}).headers["WWW-Authenticate"]
        self.assertTrue(challenge.startswith("Bearer"))

    def test_a_session_ends_with_its_key(self) -> None:
        key = self.new_user("leaver")
        session = self.sign_in(key)
        self.as_root(204, "POST", f"/v1/keys/{key[0]}/disable")
        self.ask(401, "GET", "/v1/session", session)
        self.post_key(401, key)

    def test_a_policy_revokes_older_sessions(self) -> None:
        key = self.new_user("robbed")
        old = self.sign_in(key)
        self.ask(200, "PUT", "/v1/s3/of-robbed", old)
        until = self.ask(200, "GET", "/v1/session", old).json()["expires"]
        policy = allow("s3:*")
        policy["Statement"].append({"Effect": "Deny", "Action": "*", "Resource": "*",
                                    "Condition": {"DateLessThan": {"aws:TokenIssueTime": until}}})
        self.as_root(204, "PUT", "/v1/policies/revoke", policy)
        self.as_root(204, "PUT", "/v1/users/robbed/policies/revoke")
        self.ask(403, "GET", "/v1/s3/of-robbed", old)
        self.ask(200, "GET", "/v1/s3/of-robbed", {"Authorization": basic(key)})

    def test_failed_sign_ins_are_slowed_down(self) -> None:
        key = self.new_user("forgetful")
        url = self.world.nodes[0].api + "/v1/session"
        for access_key in (key[0], "NOSUCHKEY"):  # the answers do not tell which exists
            wrong = json.dumps({"access_key": access_key, "secret_key": "wrong"}).encode()
            with concurrent.futures.ThreadPoolExecutor(20) as pool:
                answers = list(pool.map(lambda body: send("POST", url, JSON_TYPE, body), [wrong] * 20))
            self.assertEqual({each.status for each in answers}, {401, 429})
            self.assertGreaterEqual(sum(each.status == 401 for each in answers), 5)
            self.assertTrue(all(int(each.headers["Retry-After"]) > 0 for each in answers if each.status == 429))
        self.post_key(200, self.root_key())
        right = json.dumps({"access_key": key[0], "secret_key": key[1]}).encode()
        eventually(lambda: send("POST", url, JSON_TYPE, right).status == 200)

    def test_a_malformed_sign_in_is_explained(self) -> None:
        for body in (b"", b"[]", b'{"access_key": "a"}', b'{"access_key": "a", "secret_key": 1}'):
            self.assertIn("secret_key", self.ask(400, "POST", "/v1/session", JSON_TYPE, body).json()["message"])

    def test_stored_pages_never_get_the_origin_of_the_console(self) -> None:
        session, bucket = self.sign_in(self.root_key()), self.bucket()
        self.ask(201, "PUT", "/v1/kv/pages", session)
        for key, kind in (("page.html", "text/html"), ("image.svg", "image/svg+xml"), ("code.js", "text/javascript")):
            self.s3.put_object(Bucket=bucket, Key=key, Body=PAGE, ContentType=kind)
            self.ask(204, "PUT", f"/v1/kv/pages/{key}", {**session, "Content-Type": kind}, PAGE)
            for target in (f"/v1/s3/{bucket}/{key}", f"/v1/kv/pages/{key}",
                           f"/v1/s3/{bucket}/{key}?response-content-type=text/html"):
                answer = self.ask(200, "GET", target, session)
                self.assertEqual(answer.body, PAGE)
                self.assertEqual(answer.headers.get_all("Content-Security-Policy"),
                                 ["sandbox allow-downloads; default-src 'none'"])
                self.assertEqual(answer.headers["X-Content-Type-Options"], "nosniff")
                self.assertEqual(answer.headers["Cross-Origin-Resource-Policy"], "same-origin")
                for use in ("script", "serviceworker"):
                    self.ask(403, "GET", target, {**session, "Sec-Fetch-Dest": use})
        self.ask(404, "GET", f"/console/../v1/s3/{bucket}/page.html", session)

    def test_the_console_has_a_strict_content_security_policy(self) -> None:
        policy = self.ask(200, "GET", "/console/").headers["Content-Security-Policy"]
        self.assertNotIn("unsafe-", policy)
        self.assertLessEqual({"default-src 'none'", "frame-ancestors 'none'"}, set(policy.split("; ")))
        self.assertEqual(self.ask(302, "GET", "/", {"Accept": "text/html"}).headers["Location"], "/console/")

    def test_a_link_reads_one_object_while_its_key_exists(self) -> None:
        key = self.new_user("sharer")
        session, name = self.sign_in(key), urllib.parse.quote("a b/ü+?.txt")
        self.ask(200, "PUT", "/v1/s3/shared", session)
        for each in (name, "other"):
            self.ask(200, "PUT", f"/v1/s3/shared/{each}", session, b"content")
        url = self.ask(200, "POST", f"/v1/links?bucket=shared&key={name}&lifetime=604800", session).json()["url"]
        self.assertTrue(url.startswith(self.world.nodes[0].s3))
        self.assertEqual(send("GET", url).body, b"content")
        self.assertEqual(send("DELETE", url).status, 403)
        self.assertEqual(send("GET", url.replace(name, "other")).status, 403)
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="k")
        for each in ("k", "absent"):
            self.ask(403, "POST", f"/v1/links?bucket={bucket}&key={each}", session)
        self.ask(400, "POST", "/v1/links?bucket=shared&key=other&lifetime=604801", session)
        self.as_root(204, "DELETE", f"/v1/keys/{key[0]}")
        self.assertEqual(send("GET", url).status, 403)

    def test_temporary_credentials_keep_their_limits(self) -> None:
        bucket, key = self.bucket(), self.root_key()
        self.s3.put_object(Bucket=bucket, Key="k", Body=b"content")
        sts = new_client("sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION, aws_access_key_id=key[0],
                         aws_secret_access_key=key[1])
        got = sts.assume_role(RoleArn="arn:aws:iam:::role/any", RoleSessionName="reader", DurationSeconds=900,
                              Policy=json.dumps(allow("s3:GetObject")))["Credentials"]
        pair = {"Authorization": basic((got["AccessKeyId"], got["SecretAccessKey"]))}
        whole = {**pair, "x-amz-security-token": got["SessionToken"]}
        self.ask(200, "GET", f"/v1/s3/{bucket}/k", whole)
        self.ask(403, "PUT", f"/v1/s3/{bucket}/k", whole, b"")
        self.ask(403, "GET", "/v1/users", whole)
        self.ask(401, "GET", f"/v1/s3/{bucket}/k", pair)
        self.ask(401, "GET", f"/v1/s3/{bucket}/k", {**whole, "Authorization": basic((got["AccessKeyId"], "wrong"))})
        self.post_key(401, (got["AccessKeyId"], got["SecretAccessKey"]))
        link = self.ask(200, "POST", f"/v1/links?bucket={bucket}&key=k&lifetime=604800", whole).json()
        self.assertLessEqual(int(urllib.parse.parse_qs(link["url"])["X-Amz-Expires"][0]), 900)

    def test_cors_admits_the_listed_origin_without_cookies(self) -> None:
        asking = {"Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "authorization"}
        allowed = self.ask(204, "OPTIONS", "/v1/kv/app", {"Origin": APP, **asking}).headers
        self.assertEqual((allowed["Access-Control-Allow-Origin"], allowed["Access-Control-Allow-Headers"]),
                         (APP, "authorization"))
        sent = {"Authorization": basic(self.root_key()), "Sec-Fetch-Site": "cross-site"}
        for answer in (self.ask(201, "PUT", "/v1/kv/app", {**sent, "Origin": APP}),
                       self.ask(401, "GET", "/v1/kv", {"Origin": APP})):
            self.assertEqual((answer.headers["Access-Control-Allow-Origin"], answer.headers["Vary"]), (APP, "Origin"))
            self.assertNotIn("Access-Control-Allow-Credentials", answer.headers)
        # A bucket's own rules are for the S3 port.
        bucket, other = self.bucket(), {"Origin": APP + ".example.net"}
        self.s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={
            "CORSRules": [{"AllowedOrigins": ["*"], "AllowedMethods": ["GET"]}]})
        for answer in (self.ask(403, "PUT", "/v1/kv/app", {**sent, **other}),
                       self.ask(401, "OPTIONS", "/v1/kv/app", {**other, **asking}),
                       self.ask(200, "GET", f"/v1/s3/{bucket}", {**sent, **other})):
            self.assertNotIn("Access-Control-Allow-Origin", answer.headers)


class BehindProxy(WithSessions):
    SETTINGS = {"server.api_url": "https://Drumlin.example.com:443", "server.s3_url": "https://s3.example.com",
                "server.cors_origins": "*"}
    TLS = False

    def test_the_cookie_is_secure_unless_the_proxy_is_bypassed(self) -> None:
        for origin, secure in (("https://drumlin.example.com", True), (self.world.nodes[0].api, "")):
            answer = self.post_key(200, self.root_key(), {"Origin": origin})
            self.assertEqual(answer.cookies()[SESSION_COOKIE]["secure"], secure)
            self.ask(200, "GET", "/v1/users", {**self.session_of(answer), "Origin": origin})

    def test_links_name_the_proxy(self) -> None:
        self.s3.put_object(Bucket=(bucket := self.bucket()), Key="k", Body=b"content")
        url = self.as_root(200, "POST", f"/v1/links?bucket={bucket}&key=k").json()["url"]
        direct = url.replace("https://s3.example.com/", self.world.nodes[0].s3 + "/")
        self.assertNotEqual(direct, url)
        self.assertEqual(send("GET", direct, {"Host": "s3.example.com"}).body, b"content")

    def test_the_wildcard_admits_no_forms(self) -> None:
        sent = {"Authorization": basic(self.root_key()), "Origin": APP, "Sec-Fetch-Site": "cross-site"}
        self.ask(403, "POST", "/v1/users", {**sent, "Content-Type": "text/plain"}, {"name": "new"})
        self.ask(201, "POST", "/v1/users", {**sent, **JSON_TYPE}, {"name": "new"})


class OverTls(WithSessions):
    TLS = True

    def test_the_cookie_is_secure(self) -> None:
        self.assertTrue(self.post_key(200, self.root_key()).cookies()[SESSION_COOKIE]["secure"])


if __name__ == "__main__":
    unittest.main()
