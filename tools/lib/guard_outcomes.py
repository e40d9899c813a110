"""Counts in how many runs each condition was true and false, and lists those that had only one outcome.

The conditions are the sites `negate` of generated mutants (mutant_finder.py), so each operand of && and || counts by
itself, and checks, logs and probes are left out.
"""

from __future__ import annotations

import collections
import dataclasses
from collections.abc import Iterable, Mapping

import cxx
import mutant_sites
from mutant_sites import Site


def recording(text: str, slots: Mapping[Site, int]) -> str:
    """The text, in which each of these conditions marks its outcome (mutant_switch.h)."""
    return mutant_sites.wrapped(text, {site: (f"::mutant::outcome({slot}, static_cast<bool>(", "))")
                                       for site, slot in slots.items()})


@dataclasses.dataclass
class Outcomes:
    """Numbers of runs."""

    true: int = 0
    false: int = 0

    def kind(self) -> str:
        if self.true and self.false:
            return "both"
        return "never false" if self.true else "never true" if self.false else "never reached"


class Tally:
    def __init__(self, slots: Mapping[Site, int]) -> None:
        self._slots = slots
        self.outcomes = {site: Outcomes() for site in slots}

    def add(self, marks: bytes) -> None:
        """The marks of one run."""
        for site, slot in self._slots.items():
            self.outcomes[site].false += marks[2 * slot]
            self.outcomes[site].true += marks[2 * slot + 1]

    def summary(self) -> list[str]:
        kinds = ("both", "never true", "never false", "never reached")
        counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
        for site, outcomes in self.outcomes.items():
            for room in (site.path.split("/")[1], "all"):
                counts[room][outcomes.kind()] += 1

        def row(room: str, cells: Iterable[object]) -> str:
            return f"{room:<12}" + "".join(f"{cell:>15}" for cell in cells)

        return [row("room", ("conditions", *kinds, "both, share")),
                *(row(room, (counts[room].total(), *(counts[room][kind] for kind in kinds),
                             f"{100 * counts[room]['both'] / counts[room].total():.1f} %"))
                  for room in sorted(counts, key=lambda room: (room == "all", room)))]

    def undecided(self, texts: Mapping[str, str]) -> list[str]:
        """A line for each condition that lacks an outcome, in the order of the source."""
        lacking = sorted((site for site, outcomes in self.outcomes.items() if outcomes.kind() != "both"),
                         key=lambda site: (site.path, site.start))
        return [f"{site.path}:{cxx.line_of(texts[site.path], site.start)}: {self.outcomes[site].kind()} "
                f"({self.outcomes[site].true + self.outcomes[site].false} runs): "
                f"{mutant_sites.one_line(texts[site.path][site.start:site.end])}" for site in lacking]
