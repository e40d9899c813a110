"""The transfer managers of AWS's SDKs for Java 1 and 2, and of 2 over its C client, from java/Transfers.java."""

import os
import subprocess
import sys
import unittest

from support.world import ROOT, World

JARS = os.path.join(ROOT, "build", "venv", "java")
PROGRAM = os.path.join(ROOT, "tests", "clients", "java", "Transfers.java")


class Java(unittest.TestCase):
    def test_transfer_managers(self) -> None:
        with World() as world:
            for whose in ("sdk1", "sdk2", "crt"):
                with self.subTest(whose):
                    command = ["java", "-cp", os.path.join(JARS, "*"), PROGRAM, whose, world.directory]
                    done = subprocess.run(command, env=world.environment(), capture_output=True, text=True, timeout=180,
                                          check=False)
                    self.assertEqual((done.returncode, done.stdout), (0, "done\n"), done.stderr[-4000:])


if __name__ == "__main__":
    if not os.path.exists(os.path.join(JARS, "pom.xml")):
        print("skipped: tools/venv could not fetch the SDKs for Java")
        sys.exit(77)
    unittest.main()
