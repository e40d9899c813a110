"""The libraries inside the released programs: what the lists say of them, and that the programs need no others."""

import json
import re
import subprocess
import tarfile
import unittest
from pathlib import Path

import machine
import roots

RUN = ("run", "--seed", "3", "--duration", "10")


def file_in(archive: Path, name: str) -> bytes:
    with tarfile.open(archive) as opened:
        file = opened.extractfile(f"{archive.name.removesuffix('.tar.gz')}/{name}")
        assert file is not None
        return file.read()


class Libraries(unittest.TestCase):
    def test_each_list_names_the_openssl_that_its_program_contains(self) -> None:
        for archive, program in ((machine.TAR, "drumlin"), (machine.SIMULATOR, "drumlin-sim")):
            listed = json.loads(file_in(archive, "libraries.cdx.json"))
            self.assertEqual(listed["metadata"]["component"]["name"], program)
            versions = {each["name"]: each["version"] for each in listed["components"]}
            self.assertLessEqual({"capnproto", "jemalloc", "libisal", "rocksdb"}, set(versions))
            (contained,) = set(re.findall(rb"\0OpenSSL (\d+\.\d+\.\d+) ", file_in(archive, program)))
            self.assertEqual(versions["openssl"].partition("-")[0], contained.decode())
            self.assertGreaterEqual([int(part) for part in contained.split(b".")], [3, 5])
            self.assertIn(b"\nopenssl\n", file_in(archive, "LICENSES-OF-LIBRARIES"))

    def test_the_published_list_is_that_of_the_archive(self) -> None:
        self.assertEqual(machine.LIBRARIES.read_bytes(), file_in(machine.TAR, "libraries.cdx.json"))

    def test_the_simulator_repeats_a_run_of_the_source_tree_on_a_bare_machine(self) -> None:
        debian = machine.Machine(self)
        roots.make_debian(debian)
        subprocess.run(["tar", "-xf", machine.SIMULATOR, "--strip-components=1", "-C", debian.path], check=True)
        scenario = ("--scenario", "scenarios/histories.scenario")
        packaged = debian.run("/drumlin-sim", *RUN, *scenario)
        built = machine.release.output(machine.ROOT / "build/release/bin/drumlin-sim", *RUN, *scenario)
        hashes = {json.loads(output.splitlines()[-1])["trace_hash"] for output in (packaged, built)}
        self.assertEqual(len(hashes), 1)


if __name__ == "__main__":
    machine.main()
