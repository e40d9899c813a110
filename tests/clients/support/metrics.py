"""Reads and checks the text format of Prometheus."""

import math
import re

NAME = r"[a-zA-Z_:][a-zA-Z0-9_:]*"
LABEL = r'([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\\n]|\\["\\n])*)"'
SAMPLE = re.compile(rf"({NAME})(?:\{{((?:{LABEL})(?:,{LABEL})*,?)?\}})? (?P<value>\S+)(?: -?\d+)?")
Labels = tuple[tuple[str, str], ...]
Samples = dict[tuple[str, Labels], float]


def parse_metrics(text: str) -> dict[str, tuple[str, Samples]]:
    """Prometheus' text format 0.0.4: {family: (type, {(sample, labels): value})}; ValueError names a bad line."""
    if text and not text.endswith("\n"):
        raise ValueError("the last line does not end")
    families: dict[str, tuple[str, Samples]] = {}
    helped = set()
    for line in text.split("\n"):
        if not line:
            continue
        if line.startswith("# HELP "):
            name = line.split(" ", 3)[2]
            if name in helped:
                raise ValueError(f"a second HELP: {line}")
            helped.add(name)
        elif line.startswith("# TYPE "):
            _, _, name, kind = line.split(" ")
            if name in families or kind not in ("counter", "gauge", "histogram", "summary", "untyped"):
                raise ValueError(f"a second or unknown TYPE: {line}")
            families[name] = (kind, {})
        elif not line.startswith("#"):
            match = SAMPLE.fullmatch(line)
            if match is None:
                raise ValueError(f"no sample: {line}")
            name, labels = match.group(1), tuple(sorted(re.findall(LABEL, match.group(2) or "")))
            current = list(families)[-1]  # samples of a family stand together, below its TYPE
            ends = ("_bucket", "_sum", "_count") if families[current][0] == "histogram" else ("",)
            if name not in [current + end for end in ends]:
                raise ValueError(f"outside its family: {line}")
            if (name, labels) in families[current][1]:
                raise ValueError(f"twice: {line}")
            families[current][1][name, labels] = float(match["value"])
    for name, (kind, samples) in families.items():
        if kind == "histogram":
            check_histogram(name, samples)
    return families


def check_histogram(name: str, samples: Samples) -> None:
    series: dict[Labels, list[tuple[float, float]]] = {}
    for (sample, labels), value in samples.items():
        if sample == name + "_bucket":
            bound = float(dict(labels)["le"])
            series.setdefault(tuple(label for label in labels if label[0] != "le"), []).append((bound, value))
    for labels, buckets in series.items():
        counts = [count for _, count in sorted(buckets)]
        if counts != sorted(counts) or not math.isinf(max(buckets)[0]):
            raise ValueError(f"buckets of {name} {labels}: {buckets}")
        if counts[-1] != samples[name + "_count", labels] or (name + "_sum", labels) not in samples:
            raise ValueError(f"count or sum of {name} {labels}")
