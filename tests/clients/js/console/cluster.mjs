// Scenarios with the pages about the cluster and its internals.

import assert from "node:assert/strict";

/** @import { Stage } from "./run.mjs" */

/** @param {Stage} stage */
export async function killedNode({ tab, ask }) {
  await tab.go("overview");
  await tab.see(/Nodes up\s*3 of 3/);
  await ask("kill");
  await tab.see("Node 3 cannot be reached.");
  await tab.go("log/0");
  await tab.see("Down", tab.row("Node 3"));
  await tab.go("nodes");
  await tab.see("Down", tab.row("Node 3"));
  await ask("start");
  await tab.see(/^Up$/, tab.row("Node 3"));
  await tab.go("overview");
  await tab.see(/Nodes up\s*3 of 3/);
  await tab.see(/The cluster is healthy|Less than a tenth of the disk of node 1 is free/);
  await tab.main.getByRole("img", { name: "Requests per second in the last" }).waitFor();
}

/** @param {Stage} stage */
export async function joinAndDrain({ tab, ask }) {
  await tab.go("nodes");
  await tab.perform("Add node");
  await ask(await tab.dialog.getByRole("textbox", { name: "Command" }).inputValue());
  await tab.click("Done");
  await tab.see(/^Up$/, tab.row("Node 4"));
  await tab.go("shards");
  await tab.main.getByRole("link", { name: /copies on .*4,/ }).first().waitFor();
  await tab.go("nodes");
  await tab.perform("Drain node 4");
  await tab.see("Drained", tab.row("Node 4"));
  await tab.perform("Remove node 4");
  await tab.row("Node 4").waitFor({ state: "detached" });
}

/** @param {Stage} stage */
export async function capacity({ tab, ask, given: { drive } }) {
  await tab.go("capacity");
  await tab.see(/Scheme\s*4\+2/);
  await tab.see("While a node is down, they have no redundancy");
  await tab.see("Active", tab.row(drive));
  await ask("unmount");
  await tab.see("Missing", tab.row(drive));
  await tab.checkAccessibility();
  await tab.go("overview");
  await tab.see("with erasure coding");
  await tab.see(`${drive} is missing.`);
}

/** @param {Stage} stage */
export async function internals({ tab }) {
  await tab.go("transactions");
  const keys = Array.from({ length: 8 }, (_, index) => `key-${index}`).join("\n");
  await tab.fill({ "Namespace": "steps", "Keys": keys, "Only if the keys": true }, tab.main);
  await tab.click("Run");
  await tab.see("which voted in one round");
  await tab.checkAccessibility();
  const [, shard, entry] = await tab.row(/^Prepare/).first().getByRole("cell").allInnerTexts();
  await tab.click("Run");
  await tab.see("Aborted.");

  await tab.go("shards");
  await tab.main.getByRole("link", { name: "Shard 0:" }).focus();
  for (let step = 0; step < Number(shard); step++) await tab.page.keyboard.press("ArrowRight");
  await tab.page.keyboard.press("Enter");
  await tab.arrive(`Raft log of shard ${shard}`);
  const votes = await tab.row("Prepare").locator("td:first-child").allInnerTexts();
  assert.ok(votes.includes(entry), `entry ${entry} is not among ${votes}`);
}

/** @param {Stage} stage */
export async function secondSite({ tab, ask }) {
  await tab.go("overview");
  await tab.see(/This site\s*Primary\s*standby: http:\/\/127\.0\.0\.1/);
  await tab.see(/Lag\s*\d\.\d s\s*as of/);
  await ask("write");
  await tab.see(/Waiting\s*3(\.0+)? MiB/);
  await tab.see(/Room in the feed\s*256 MiB/);
}
