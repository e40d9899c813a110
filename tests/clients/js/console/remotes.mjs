// A scenario with remotes, and with the rules of a bucket that name them.

import assert from "node:assert/strict";

/** @import { Stage } from "./run.mjs" */

/** @param {Stage} stage */
export async function remotes({ tab, ask, given: { bucket } }) {
  await Promise.all([tab.page.waitForResponse(/\/v1\/remotes$/), tab.page.reload()]);
  await tab.see("Nodes up");
  assert.equal(await tab.card("Remotes").count(), 0);

  await ask("add");
  await tab.page.reload();
  await tab.see("Failing", tab.row("offsite"));
  await tab.see(/1 change, \d+ s behind/, tab.row("offsite"));
  await tab.see("drumlin admin remote check offsite", tab.row("offsite"));
  await tab.see(/in 0 bodies/, tab.row(/^COLD/));
  await tab.see("Paused", tab.row(/^streamNATS/));
  await tab.checkAccessibility();

  await tab.go(`buckets/${bucket}/object?key=k`);
  await tab.see(/Replication\s*Pending/, tab.card("Details"));

  await tab.go(`buckets/${bucket}/settings`);
  await tab.see(/offsite\s*All objects\s*New versions and delete markers\s*On/, tab.card("Replication"));
  await tab.see(/^Off\s*The cluster's default \(not encrypted\)$/, tab.card("Encryption"));
  await tab.screenshot("replication");
  await tab.see("Objects after 30 days to COLD and older versions", tab.row("only-moves"));
  await tab.see(/^Nothing$/, tab.row("only-moves"));
  await tab.click("Edit rule only-moves");
  await tab.see("This rule also moves objects after 30 days to COLD", tab.dialog);
  await tab.checkAccessibility();
  await tab.submit({ "Prefix": "old/" });
  await tab.see('Prefix "old/"', tab.row("only-moves"));
  await tab.see(/^Objects after 90 days$/, tab.row("both"));
  await tab.perform("Edit rule both", { "Days until older versions": "7" });

  await tab.perform("Add event rule",
    { "Webhook or broker": "stream", "Name": "news", "Written": true });
  await tab.see("stream", tab.row("news"));
}
