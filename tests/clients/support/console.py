"""A cluster with single sign-on, and headless Chromium that plays the scenarios of js/console."""

import json
import os
import shutil
import subprocess
import typing

from support.oidc import Provider
from support.world import ROOT, WorldTest

CHROMIUM = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")


class WithConsole(WorldTest):
    TLS = False
    MORE_SETTINGS: typing.ClassVar[dict[str, str]] = {}
    browser: subprocess.Popen[str]
    provider: Provider

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider())
        cls.SETTINGS = cls.provider.settings() | cls.MORE_SETTINGS
        super().setUpClass()
        command = [os.path.join(ROOT, "build", "venv", "js", "node"), "tests/clients/js/console/run.mjs",
                   str(CHROMIUM), cls.world.nodes[0].api]
        cls.browser = cls.enterClassContext(subprocess.Popen(command, cwd=ROOT, env=cls.world.environment(), text=True,
                                                             stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert cls.browser.stdin
        cls.addClassCleanup(cls.browser.stdin.close)

    def play(self, scenario: str, perform: typing.Callable[[str], object] | None = None, **given: str) -> typing.Any:
        """The scenario's result. `perform` gets the steps that it asks for."""
        assert self.browser.stdout
        print(json.dumps({"scenario": scenario, "given": given}), file=self.browser.stdin, flush=True)
        for line in self.browser.stdout:
            answer = json.loads(line)
            if "error" in answer:
                self.fail(answer["error"])
            if "result" in answer:
                return answer["result"]
            assert perform
            perform(answer["step"])
            print(file=self.browser.stdin, flush=True)
        self.fail("the browser has ended")
