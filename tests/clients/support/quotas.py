"""Sets quotas, and reads the usage."""

import re
import typing

from support.api import Json
from support.tenants import WithTenants

MIB = 1 << 20


class WithQuotas(WithTenants):
    """Each test has a new tenant, whose user `self.user` owns the bucket `self.name`."""

    SETTINGS = {"limits.least_part_bytes": "0"}

    def setUp(self) -> None:
        self.tenant = self.new_tenant()
        self.user = self.new_user(self.tenant + "/user")
        self.mine = self.client(self.user)
        self.name = self.new_bucket(self.mine)

    def limit(self, kind: str, name: str, **limits: int | str) -> None:
        query = "&".join(f"{each}={value}" for each, value in limits.items())
        self.expect(204, None, "PUT", f"/v1/quotas?{kind}={name}&{query}")
        self.spread()

    def row(self, kind: str, name: str) -> Json:
        usage = self.expect(200, None, "GET", "/v1/usage")
        self.assertTrue(usage["counted"])
        return next(row for row in usage[kind + "s"] if row["name"] == name)

    def used(self, kind: str = "bucket", name: str = "") -> tuple[int, int]:
        row = self.row(kind, name or self.name)
        return row["bytes"], row["objects"]

    def put(self, key: str, size: int) -> Json:
        return self.mine.put_object(Bucket=self.name, Key=key, Body=bytes(size))

    def full(self, call: typing.Callable[..., typing.Any], *arguments: typing.Any, **parameters: typing.Any) -> str:
        """The message of the refusal."""
        return self.assert_error("QuotaExceeded", 403, call, *arguments, **parameters)["Error"]["Message"]

    def metrics(self) -> str:
        return self.send(None, "GET", "/metrics")[1].decode()

    def metric(self, name: str, *labels: str) -> float | None:
        lines = [line for line in self.metrics().splitlines()
                 if re.match(name + "[ {]", line) and all(f'"{label}"' in line for label in labels)]
        return float(lines[0].split()[-1]) if lines else None
