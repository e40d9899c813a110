"""Generates a Python and a TypeScript client from a running node's OpenAPI document, with the commands of
docs/API.md, and runs the programs in generated/ with them."""

import os
import shutil
import subprocess
import sys
import unittest

from support.world import ROOT, WorldTest

PROGRAMS = os.path.join(ROOT, "tests", "clients", "generated")
# tools/venv installs the generators beside the Python that runs the tests.
PYTHON_TOOLS = os.path.join(sys.prefix, "bin")
NODE = os.path.join(sys.prefix, "js", "node")
NODE_MODULES = os.path.join(sys.prefix, "js", "node_modules")
PYTHON_GENERATOR = os.path.join(PYTHON_TOOLS, "openapi-python-client")
TYPESCRIPT_GENERATOR = os.path.join(NODE_MODULES, ".bin", "openapi-ts")


class WithGenerator(WorldTest):
    TLS = False

    def document(self) -> str:
        return f"{self.world.nodes[0].api}/v1/openapi.json"

    def execute(self, *command: str) -> str:
        keys = self.world.cluster.keys
        environment = {**os.environ, "PATH": PYTHON_TOOLS + os.pathsep + os.environ["PATH"],
                       "API": self.world.nodes[0].api, "KEY": f"{keys['access_key']}:{keys['secret_key']}"}
        done = subprocess.run(command, cwd=self.world.directory, env=environment, capture_output=True, text=True,
                              timeout=300, check=False)
        self.assertEqual(done.returncode, 0, (done.stdout + done.stderr)[-6000:])
        return done.stdout


class Python(WithGenerator):
    def test_generated_client(self) -> None:
        # A warning means that the generator has left something out.
        self.execute(PYTHON_GENERATOR, "generate", "--url", self.document(), "--meta", "none",
                     "--output-path", "drumlin_api", "--fail-on-warning")
        shutil.copy(os.path.join(PROGRAMS, "use_client.py"), self.world.directory)
        self.execute(sys.executable, "use_client.py")


class TypeScript(WithGenerator):
    def test_generated_client(self) -> None:
        os.symlink(NODE_MODULES, os.path.join(self.world.directory, "node_modules"))
        self.execute(NODE, TYPESCRIPT_GENERATOR, "--input", self.document(), "--output", "./drumlin-api")
        shutil.copy(os.path.join(PROGRAMS, "use_client.ts"), self.world.directory)
        self.execute(NODE, os.path.join(NODE_MODULES, ".bin", "tsc"), "--strict", "--skipLibCheck", "--types", "node",
                     "--target", "es2023", "--module", "node16", "--outDir", "compiled", "use_client.ts")
        self.assertEqual(self.execute(NODE, os.path.join("compiled", "use_client.js")), "done\n")


if __name__ == "__main__":
    for generator in (PYTHON_GENERATOR, TYPESCRIPT_GENERATOR):
        if not os.path.exists(generator):
            print(f"skipped: there is no {generator}; tools/venv installs it")
            sys.exit(77)
    unittest.main()
