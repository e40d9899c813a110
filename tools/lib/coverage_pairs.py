"""Which features and faults met: the fault was effective in a run that used the feature."""

from __future__ import annotations

import pathlib
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import coverage_lists
import cxx
from coverage_lists import Entry

Report = Mapping[str, Any]
Pair = tuple[str, str]  # feature, fault
_FAULT = re.compile(r'\.(?:both|effective)\("([a-z_]+)"')


def _checked(checker: str) -> Callable[[Report], bool]:
    return lambda report: report.get("checks", {}).get(checker, 0) > 0


def _probed(probe: str) -> Callable[[Report], bool]:
    return lambda report: probe in report.get("probes", {})


def _set(setting: str, value: str | None = None) -> Callable[[Report], bool]:
    """`settings` has only those that differ from the plan's defaults."""
    return lambda report: setting in report["settings"] and value in (None, report["settings"][setting])


# A checker or a probe shows that the feature was at work. A setting is enough if it affects every request.
FEATURES: dict[str, Callable[[Report], bool]] = {
    "conditions": _checked("condition"),
    "uploads": _checked("uploads"),
    "users": _checked("access"),
    "transactions": _checked("bank"),
    "versions": _checked("archive"),
    "lifecycle": _checked("ephemera"),
    "bucket_settings": _checked("curator"),
    "key_values": _checked("model"),
    "ranges": _checked("serializable"),
    "feed": _checked("feed"),
    "consumers": _checked("consumer"),
    "webhooks": _checked("webhook"),
    "indexes": _checked("index"),
    "appends": _checked("append"),
    "backups": _checked("backup"),
    "quotas": _checked("under_quota"),
    "verification": _checked("operator"),
    "snapshots": _checked("snapshot"),
    "coding": _checked("fragments"),
    "packs": _checked("packs"),
    "advice": _checked("advice"),
    "reacting_clients": _checked("burst"),
    "own_keys": _checked("keys"),
    "iam": _checked("iam"),
    "joins": _probed("membership.joined"),
    "peer_tls": _probed("rpc.encrypted"),
    "drives": _set("drives"),
    "zones": _set("zones"),
    "chunks": _set("inline_bytes"),
    "encryption": _set("encrypted"),
    "compression": _set("compression"),
    "write_once": _set("write_once_bytes"),
    "segment_engine": _set("kv", "segment"),
    "file_engine": _set("kv", "file"),
    "rocksdb_engine": lambda report: "kv" not in report["settings"],
    "unsynced_log": _set("sync"),
    "old_release": _set("old_nodes"),
    "names": _set("names"),
    "reactors": _set("reactors"),
    "single_node": _set("nodes", "1"),
}


def faults_in_source(root: pathlib.Path) -> set[str]:
    """Those with literal names. The others are known once a run has injected them."""
    return {name for path in cxx.files(str(root), cxx.SUFFIXES, ("sim",))
            for name in _FAULT.findall(cxx.read(str(root), path))}


def met(reports: Sequence[Report]) -> set[Pair]:
    pairs: set[Pair] = set()
    for report in reports:
        effective = [name for name, count in report.get("faults", {}).items() if count["effective"] > 0]
        pairs.update((feature, fault) for feature, used in FEATURES.items() if used(report) for fault in effective)
    return pairs


def describe(reports: Sequence[Report], known_faults: set[str], impossible: Sequence[Entry]) -> Iterator[str]:
    """The first line is the summary."""
    faults = sorted(known_faults.union(*(report.get("faults", {}) for report in reports)))
    seen = met(reports)
    pairs = [(feature, fault) for feature in FEATURES for fault in faults]
    listed = {pair for pair in pairs if coverage_lists.listed(impossible, *pair)}
    yield (f"{len(seen)} of {len(pairs)} pairs of {len(FEATURES)} features and {len(faults)} faults met; "
           f"{len(listed - seen)} are listed as impossible, and {len(set(pairs) - seen - listed)} others never met")
    for feature in FEATURES:
        if missing := [fault for fault in faults if (feature, fault) not in seen and (feature, fault) not in listed]:
            yield f"  {feature} never met: {' '.join(missing)}"
    for feature, fault in sorted(listed & seen):
        yield f"  {feature} met {fault}, although the pair is listed as impossible"
