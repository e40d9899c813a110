"""Single sign-on against a real OpenID Connect provider on loopback: browsers, CI jobs, pods and bearer tokens."""

import base64
import hmac
import json
import os
import subprocess
import sys
import tempfile
import time
import typing
import unittest
import urllib.parse

from support.api import Json, basic, eventually
from support.oidc import ACCOUNTS, CLIENT_SECRET, PUBLIC_CLIENT_ID, Provider
from support.sessions import allow, send
from support.sso import ROLE, SIGN_IN_COOKIE, WithProvider, bearer, query_of
from support.world import World, cluster

CI_ISSUER = "https://ci.example.com"  # only compared: its keys come from keys_url


def encode(part: Json | bytes) -> str:
    return base64.urlsafe_b64encode(part if isinstance(part, bytes) else json.dumps(part).encode()).decode().rstrip("=")


def decode(part: str) -> bytes:
    return base64.urlsafe_b64decode(part + "==")


class SingleSignOn(WithProvider):
    NODES = 3

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider())
        issuer = cls.provider.issuer
        cls.SETTINGS = {
            "oidc.providers": ",".join((
                cls.provider.entry(), f"public {issuer} client_id={PUBLIC_CLIENT_ID}",
                f"ci {CI_ISSUER} audience=storage keys_url={issuer}/jwks groups_claim=none policy_claim=none",
                f"realms {issuer} audience=realms groups_claim=realm_access.roles tenant_claim=tenant")),
            "oidc.rules": "ci repository=acme/* ref=refs/heads/main -> policy=write,"
                          "ci repository=acme/* -> policy=read",
            "audit.file": "audit.log"}
        super().setUpClass()

    def test_a_browser_signs_in_by_code_with_pkce(self) -> None:
        listed = self.ask(200, "GET", "/v1/session/providers").json()["providers"]
        self.assertEqual([each["name"] for each in listed], ["corp", "public"])
        first, second = query_of(self.begin()[0]), query_of(self.begin()[0])
        self.assertEqual((first["response_type"], first["code_challenge_method"]), ("code", "S256"))
        for name in ("state", "nonce", "code_challenge"):
            self.assertNotEqual(first[name], second[name])
        for name, node in (("corp", 0), ("corp", 2), ("public", 1)):
            answer = self.single_sign_on("admin", name, node)
            self.assertEqual(answer.headers["Location"], "/console/")
            self.assertEqual(answer.cookies()[SIGN_IN_COOKIE]["max-age"], "0")
            session = self.session_of(answer)
            shown = self.ask(200, "GET", "/v1/session", session).json()
            self.assertEqual((shown["user"], shown["admin"]), ("admin@corp", ["admin:ViewStatus"]))
            self.ask(200, "GET", "/v1/status", session)
            self.ask(403, "GET", "/v1/users", session)

    def test_a_code_serves_once_and_only_the_browser_that_began(self) -> None:
        url, cookie = self.begin()
        target = self.log_in(url, "developer")
        other_url, other_cookie = self.begin()
        for sent in ({}, other_cookie):
            self.failed(self.ask(302, "GET", target, sent), "did not begin the sign-in")
        for name, value, sent, why in (("iss", CI_ISSUER, cookie, "another provider"),
                                       ("state", query_of(other_url)["state"], other_cookie, "invalid_grant")):
            changed = urllib.parse.urlencode({**query_of(target), name: value})
            self.failed(self.ask(302, "GET", "/v1/session/callback?" + changed, sent), why)
        self.session_of(self.ask(302, "GET", target, cookie))
        self.failed(self.ask(302, "GET", target, cookie), "invalid_grant")

    def test_a_failed_sign_in_says_why(self) -> None:
        self.failed(self.single_sign_on("stranger"), "unknown account")
        self.failed(self.single_sign_on("guest"), "no group and no policy")
        self.as_root(404, "GET", "/v1/users/guest@corp")
        self.ask(404, "GET", "/v1/session/providers/ci")

    def test_a_token_becomes_temporary_credentials(self) -> None:
        token = self.provider.token(sub="developer", **ACCOUNTS["developer"])
        assumed = self.assume(token + "\n")
        self.assertEqual((assumed["SubjectFromWebIdentityToken"], assumed["Audience"], assumed["Provider"]),
                         ("developer", "drumlin", self.provider.issuer))
        for node in range(self.NODES):
            self.client_of(assumed, node).create_bucket(Bucket=f"made-by-token-{node}")
        owners = {each["name"]: each["owner"] for each in self.as_root(200, "GET", "/v1/buckets").json()["buckets"]}
        self.assertEqual(owners["made-by-token-0"], "developer@corp")
        keys = assumed["Credentials"]
        self.ask(201, "PUT", "/v1/kv/by-credentials", {
            "Authorization": basic((keys["AccessKeyId"], keys["SecretAccessKey"])),
            "x-amz-security-token": keys["SessionToken"]})
        limited = self.client_of(self.assume(token, Policy=json.dumps(allow("s3:ListBucket"))))
        limited.list_objects_v2(Bucket="made-by-token-0")
        self.assert_error("AccessDenied", 403, limited.put_object, Bucket="made-by-token-0", Key="k")

    def test_rules_give_ci_jobs_their_rights(self) -> None:
        def job(repository: str, ref: str, **claims: typing.Any) -> str:
            return self.provider.token(iss=CI_ISSUER, aud="storage", sub=f"repo:{repository}:ref:{ref}",
                                       repository=repository, ref=ref, **claims)

        self.client_of(self.assume(job("acme/site", "refs/heads/main"))).put_object(Bucket="shared", Key="release")
        branch = self.client_of(self.assume(job("acme/site", "refs/heads/mainly", groups=["developers"])))
        self.assertEqual(branch.get_object(Bucket="shared", Key="k")["Body"].read(), b"content")
        self.assert_error("AccessDenied", 403, branch.put_object, Bucket="shared", Key="release")
        self.assert_error("AccessDenied", 403, self.assume, job("not-acme/site", "refs/heads/main", policy="write"))

    def test_claims_name_groups_and_policies(self) -> None:
        for claims, write, status in (({"policy": "read"}, 403, 403), ({"policy": "read, status"}, 403, 200),
                                      ({"policy": ["write", "unknown"]}, 200, 403),
                                      ({"groups": ["/developers", "admins", "unknown"]}, 200, 200)):
            sent = bearer(self.provider.token(sub="changing", **claims))
            self.ask(200, "GET", "/v1/s3/shared/k", sent)
            self.ask(write, "PUT", "/v1/s3/shared/new", sent, b"")
            self.ask(status, "GET", "/v1/status", sent)
        bare = bearer(self.provider.token(sub="changing"))
        self.ask(403, "GET", "/v1/session", bare)
        self.as_root(204, "PUT", "/v1/groups/admins/members/changing@corp")
        self.ask(200, "GET", "/v1/status", bare)

    def test_a_claim_names_the_tenant(self) -> None:
        def token(tenant: str | None, role: str = "staff") -> str:
            return self.provider.token(aud="realms", sub="employee", tenant=tenant, realm_access={"roles": [role]})

        self.as_root(201, "POST", "/v1/tenants", {"name": "acme"})
        self.as_root(201, "POST", "/v1/groups", {"name": "acme/staff"})
        self.assertEqual(self.ask(200, "GET", "/v1/session", bearer(token("acme"))).json()["tenant"], "acme")
        for denied in (token("acme", "developers"), token("unknown"), token("default", "acme/staff")):
            self.ask(403, "GET", "/v1/session", bearer(denied))
        self.refused(token(None), 'no claim "tenant"')

    def test_the_subject_identifies_a_user_and_the_name_does_not(self) -> None:
        def user(subject: str, name: str) -> str:
            token = self.provider.token(sub=subject, preferred_username=name, policy="read")
            return str(self.ask(200, "GET", "/v1/session", bearer(token)).json()["user"])

        self.assertEqual(user("first", "twin"), "twin@corp")
        self.assertRegex(user("second", "twin"), r"^twin-[0-9a-f]{8}@corp$")
        self.assertEqual(user("first", "renamed"), "twin@corp")
        self.assertEqual(user("third", "acme/<root>"), "acme--root-@corp")
        self.assertEqual(len(user("fourth", "ü" * 100)), 64)

    def test_disabling_the_user_ends_all_access(self) -> None:
        token = self.provider.token(sub="leaver", policy="read")
        client = self.client_of(self.assume(token))
        self.ask(200, "GET", "/v1/session", bearer(token))
        self.as_root(204, "POST", "/v1/users/leaver@corp/disable")
        self.assert_error("InvalidAccessKeyId", 403, client.get_object, Bucket="shared", Key="k")
        self.assert_error("AccessDenied", 403, self.assume, token)
        self.assertIn(send("GET", self.world.nodes[0].api + "/v1/session", bearer(token),
                           trust=self.world.cluster.trust()).status, (401, 403))

    def test_issuer_audience_and_time_are_checked(self) -> None:
        def token(**claims: typing.Any) -> str:
            return self.provider.token(**{"sub": "checked", "policy": "read", **claims})

        now = int(time.time())
        self.assume(token(aud=["other", "drumlin"], iat=None))
        for claims in ({"iss": self.provider.issuer + "/"}, {"iss": None}, {"aud": "other"}, {"aud": None},
                       {"aud": "storage"}):
            self.refused(token(**claims), "has no provider")
        self.refused(token(exp=now - 60), "expired at", "ExpiredTokenException")
        for expiry in (None, str(now + 600)):
            self.refused(token(exp=expiry), "no time of expiry")
        for name in ("nbf", "iat"):
            self.refused(token(**{name: now + 3600}), "not valid yet")
        self.refused(token(sub=None), '"sub"')

    def test_algorithm_and_signature_are_checked(self) -> None:
        for algorithm in ("RS256", "RS512", "PS256", "ES256"):
            self.assume(self.provider.token({"alg": algorithm}, sub="signed", policy="read"))
        header, claims, signature = self.provider.token({"alg": "PS256"}, sub="signed", policy="read").split(".")
        self.refused(f"{encode({'alg': 'none'})}.{claims}.", "must be signed with")
        public_key = send("GET", self.provider.issuer + "/jwks").json()["keys"][0]
        signed = f"{encode({'alg': 'HS256', 'kid': public_key['kid']})}.{claims}"
        self.refused(f"{signed}.{encode(hmac.digest(decode(public_key['n']), signed.encode(), 'sha256'))}",
                     "must be signed with")
        raised = encode({**json.loads(decode(claims)), "policy": "write"})
        self.refused(f"{header}.{raised}.{signature}", "verifies the token")
        self.refused(f"{header}.{claims}.{signature[:4]}", "verifies the token")
        self.refused("no-token", "three parts")

    def test_rotated_keys_are_followed(self) -> None:
        old = self.provider.token(sub="rotated", policy="read")
        self.assume(old)
        self.provider.control("rotate")
        self.assume(self.provider.token(sub="rotated", policy="read"))
        self.refused(old, "verifies the token")

    def test_known_keys_serve_while_the_provider_is_down(self) -> None:
        token = self.provider.token(sub="patient", policy="read")
        self.assume(token)
        self.addCleanup(self.provider.control, "available", True)
        self.provider.control("available", False)
        self.assume(token)
        self.provider.control("rotate")
        newer = self.provider.token(sub="patient", policy="read")
        self.assert_error("IDPCommunicationError", 400, self.assume, newer)
        self.ask(503, "GET", "/v1/session", bearer(newer))
        self.provider.control("available", True)
        self.assume(newer)

    def test_logs_have_sign_ins_but_no_secrets(self) -> None:
        url, cookie = self.begin()
        target = self.log_in(url, "developer")
        session = self.session_of(self.ask(302, "GET", target, cookie))
        token = self.provider.token(sub="developer", **ACCOUNTS["developer"])
        self.refused(token + ".", "three parts")
        keys = self.assume(token)["Credentials"]
        node = self.world.nodes[0]

        def audit_log() -> str:
            with open(os.path.join(node.data, "audit.log"), encoding="utf-8") as file:
                return file.read()

        eventually(lambda: keys["AccessKeyId"] in audit_log())
        lines = {(each["action"], each["user"], each["result"]) for each in map(json.loads, audit_log().splitlines())}
        self.assertLessEqual({("session:SignIn", "developer@corp", "success"),
                              ("sts:AssumeRoleWithWebIdentity", "developer@corp", "success"),
                              ("sts:AssumeRoleWithWebIdentity", "", "denied")}, lines)
        for secret in (query_of(target)["code"], session["Cookie"].partition("=")[2], token.split(".")[2],
                       keys["SecretAccessKey"], keys["SessionToken"], CLIENT_SECRET):
            self.assertNotIn(secret, audit_log() + node.log_tail(100000))


class Kubernetes(WithProvider):
    """The issuer has a private certificate, and its keys are fetched with the token of the node's own pod."""

    directory: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.directory = cls.enterClassContext(tempfile.TemporaryDirectory())
        certificate, key, own_token = (os.path.join(cls.directory, name) for name in ("certificate", "key", "own"))
        cluster.make_certificate(certificate, key)
        cluster.write_private(own_token, "of-the-node\n")
        cls.provider = cls.enterClassContext(Provider(tls=(certificate, key)))
        issuer = cls.provider.issuer
        cls.SETTINGS = {
            "oidc.providers": ",".join((f"k8s {issuer} audience=pods ca_file={certificate} token_file={own_token}",
                                        f"untrusted {issuer} audience=untrusted",
                                        cls.provider.entry(options=f"ca_file={certificate}"))),
            "oidc.rules": "k8s kubernetes.io.namespace=shop sub=system:serviceaccount:*:web -> policy=read"}
        super().setUpClass()

    def pod(self, namespace: str) -> str:
        return self.provider.token(None, aud=["pods"], sub=f"system:serviceaccount:{namespace}:web",
                                   **{"kubernetes.io": {"namespace": namespace}})

    def test_an_sdk_in_a_pod_needs_only_its_environment(self) -> None:
        path = os.path.join(self.directory, "token")
        cluster.write_private(path, self.pod("shop"))
        environment = {name: value for name, value in self.world.environment().items() if "ACCESS_KEY" not in name}
        script = "import boto3; print(boto3.client('s3').get_object(Bucket='shared', Key='k')['Body'].read().decode())"
        done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=60, check=False,
                              env={**environment, "AWS_ROLE_ARN": ROLE, "AWS_WEB_IDENTITY_TOKEN_FILE": path})
        self.assertEqual(done.stdout, "content\n", done.stderr)
        self.assertIn(["/jwks", "Bearer of-the-node"], self.provider.control("requests"))
        self.assert_error("AccessDenied", 403, self.assume, self.pod("other"))

    def test_the_certificate_is_verified(self) -> None:
        token = self.provider.token(aud="untrusted", sub="someone", policy="read")
        error = self.assert_error("IDPCommunicationError", 400, self.assume, token)["Error"]
        self.assertIn("certificate", error["Message"])
        self.session_of(self.single_sign_on("developer"))


class Settings(unittest.TestCase):
    def test_a_wrong_entry_stops_the_start_without_showing_its_secret(self) -> None:
        start = "corp https://127.0.0.1:1 client_secret=hidden"
        for providers, rules, why in ((start, "", "needs client_id= or audience="),
                                      (f"{start} client_id=a client_id=b", "", "client_id= only once"),
                                      (f"{start} clientid=a", "", "client_id, "),
                                      (f"{start} client_id=a", "other sub=* -> group=g", 'no provider "other"'),
                                      (f"{start} client_id=a", "corp -> group=g", "CLAIM=PATTERN")):
            with self.assertRaises(cluster.ClusterError) as caught, World(settings={"oidc.providers": providers,
                                                                                    "oidc.rules": rules}):
                pass
            self.assertIn(why, str(caught.exception))
            self.assertNotIn("hidden", str(caught.exception))


if __name__ == "__main__":
    unittest.main()
