"""An OpenID Connect provider on loopback: npm's oidc-provider, from js/oidc_provider.mjs.

    with Provider() as provider, World(settings=provider.settings()) as world:

Its login page has the fields "login" and "password", and the button "Sign in". Any password will do. An account
gets access only if one of its groups exists in the cluster, or a rule gives it a group or a policy.
"""

import json
import os
import ssl
import subprocess
import time
import typing
import urllib.request

from support.world import ROOT

Json = dict[str, typing.Any]

CLIENT_ID = "drumlin"
PUBLIC_CLIENT_ID = "drumlin-public"  # has no secret
CLIENT_SECRET = "se:cret+of/the%client"  # with characters that Basic authentication must encode
ACCOUNTS: dict[str, Json] = {
    "admin": {"preferred_username": "admin", "groups": ["admins"]},
    "developer": {"preferred_username": "developer", "groups": ["developers"]},
    "guest": {"preferred_username": "guest"},
}


class Provider:
    def __init__(self, accounts: dict[str, Json] = ACCOUNTS, tls: tuple[str, str] | None = None) -> None:
        """`accounts`: the claims of each login. `tls`: the files of a certificate and its key."""
        place = os.path.join(ROOT, "build", "venv", "js")
        environment = {**os.environ, "ACCOUNTS": json.dumps(accounts), "CLIENT_SECRET": CLIENT_SECRET}
        if tls:
            environment.update(TLS_CERTIFICATE=tls[0], TLS_KEY=tls[1])
        self.trust = ssl.create_default_context(cafile=tls[0]) if tls else None
        with open(os.path.join(ROOT, "tests", "clients", "js", "oidc_provider.mjs"), encoding="utf-8") as script:
            # Given as text, it finds its packages in the working directory.
            self.process = subprocess.Popen([os.path.join(place, "node"), "--input-type=module", "-e", script.read()],
                                            cwd=place, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                            text=True)
        assert self.process.stdout
        self.issuer: str = self.process.stdout.readline().strip()
        if not self.issuer.startswith("http"):
            self.close()
            raise AssertionError(f"the provider did not start: {self.issuer!r}; has tools/venv run?")

    def __enter__(self) -> "Provider":
        return self

    def __exit__(self, *unused: object) -> None:
        self.close()

    def close(self) -> None:
        self.process.communicate(timeout=30)

    def entry(self, name: str = "corp", options: str = "") -> str:
        """Of oidc.providers."""
        return f"{name} {self.issuer} client_id={CLIENT_ID} client_secret={CLIENT_SECRET} {options}".strip()

    def settings(self, *rules: str) -> dict[str, str]:
        """For World. The provider's name is "corp", so a rule is like "corp sub=admin -> policy=everything"."""
        return {"oidc.providers": self.entry(), "oidc.rules": ",".join(rules)}

    def control(self, name: str, asked: object = None) -> typing.Any:
        with urllib.request.urlopen(f"{self.issuer}/test/{name}", json.dumps(asked).encode(), timeout=30,
                                    context=self.trust) as answer:
            return json.load(answer)

    def token(self, header: Json | None = None, **claims: typing.Any) -> str:
        """An ID token, signed with the current key. A claim that is None is left out."""
        now = int(time.time())
        claims = {"iss": self.issuer, "aud": CLIENT_ID, "iat": now, "exp": now + 600, **claims}
        return self.control("sign", {"header": {"alg": "RS256", **(header or {})},
                                     "claims": {name: value for name, value in claims.items() if value is not None}})
