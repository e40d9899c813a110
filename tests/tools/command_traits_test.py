"""A command that omits one of its traits does not compile."""

import os
import pathlib
import subprocess
import unittest

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "src"
TRAITS = ('"Example"', "1", "Locking::kNone", "SpaceUse::kNone", "Syncing::kByPolicy", "LargeBodies::kNone")


def compiles(traits: tuple[str, ...]) -> bool:
    text = ('#include "shard/command_traits.h"\nusing namespace drumlin::shard;\n'
            f"struct Example {{ static constexpr CommandTraits kTraits{{{', '.join(traits)}}}; }};\n")
    command = [os.environ.get("CXX", "c++"), "-std=c++23", "-fsyntax-only", f"-I{SOURCES}", "-x", "c++", "-"]
    return subprocess.run(command, input=text, text=True, capture_output=True, check=False).returncode == 0


class CommandTraits(unittest.TestCase):
    def test_each_trait_is_needed(self) -> None:
        self.assertTrue(compiles(TRAITS))
        for omitted, name in enumerate(TRAITS):
            self.assertFalse(compiles(TRAITS[:omitted] + TRAITS[omitted + 1:]), name)
