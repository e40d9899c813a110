"""The libraries inside the released programs: what the lists say of them, and that the programs need no others."""

import json
import subprocess
import tarfile
import unittest
from pathlib import Path

import machine
import roots

RUN = ("--seed", "3", "--duration", "10")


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
            upstream = versions["openssl"].partition("-")[0]
            # Its providers state their version.
            self.assertTrue(f"\0{upstream}\0".encode() in file_in(archive, program), upstream)
            self.assertGreaterEqual([int(part) for part in upstream.split(".")], [3, 5])
            self.assertIn(b"\nopenssl\n", file_in(archive, "LICENSES-OF-LIBRARIES"))

    def test_the_published_list_is_that_of_the_archive(self) -> None:
        self.assertEqual(machine.LIBRARIES.read_bytes(), file_in(machine.TAR, "libraries.cdx.json"))

    def test_the_simulator_repeats_its_runs_on_a_bare_machine(self) -> None:
        debian = machine.Machine(self)
        roots.make_debian(debian)
        subprocess.run(["tar", "-xf", machine.SIMULATOR, "--strip-components=1", "-C", debian.path], check=True)
        debian.run("/drumlin-sim", "check-determinism", *RUN, "--scenario", "scenarios/histories.scenario")
        # The source tree has another OpenSSL, whose handshakes differ. A single node makes none.
        alone = ("run", *RUN, "--scenario", "scenarios/alone.scenario")
        packaged = debian.run("/drumlin-sim", *alone)
        built = machine.release.output(machine.ROOT / "build/release/bin/drumlin-sim", *alone)
        hashes = {json.loads(output.splitlines()[-1])["trace_hash"] for output in (packaged, built)}
        self.assertEqual(len(hashes), 1)


if __name__ == "__main__":
    machine.main()
