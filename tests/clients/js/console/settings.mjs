// Scenarios with the settings of a bucket, and with the pages about nodes and events.

import assert from "node:assert/strict";
import { check } from "./check.mjs";

/** @import { Locator } from "playwright-core" */
/** @import { Stage } from "./run.mjs" */
/** @import { Tab } from "./tab.mjs" */

/**
 * Reaches a control with the Tab key, and presses a key on it.
 * @param {Tab} tab
 * @param {Locator} control
 * @param {string} [key]
 */
async function reach({ page }, control, key = "Enter") {
  await control.waitFor();
  for (let presses = 0; !await control.evaluate((it) => it === document.activeElement); presses++) {
    assert.ok(presses < 100, `the Tab key does not reach ${control}`);
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press(key);
}

/** @type {(tab: Tab, name: string) => Promise<void>} */
const press = (tab, name) => reach(tab, tab.page.getByRole("button", { name, exact: true }));

/**
 * Replaces the text of fields in the open dialog, by keyboard.
 * @param {Tab} tab
 * @param {Record<string, string>} fields
 */
async function type(tab, fields) {
  for (const [label, text] of Object.entries(fields)) {
    await reach(tab, tab.dialog.getByLabel(new RegExp(`^${label}`)).first(), "Control+A");
    await tab.page.keyboard.type(text);
  }
}

/**
 * Checks the open dialog, and sends it.
 * @param {Tab} tab
 * @param {string} picture
 */
async function finish(tab, picture) {
  await check(tab);
  await tab.screenshot(picture);
  await reach(tab, tab.dialog.locator("[type=submit]"));
  await tab.dialog.waitFor({ state: "detached" });
}

/** @param {Stage} stage */
export async function publicSwitch({ tab, ask }) {
  await tab.go("buckets/switched/settings");
  await reach(tab, tab.main.getByRole("switch", { checked: false }), "Space");
  await tab.see("Everybody will be able to read", tab.dialog);
  await ask("private");
  await finish(tab, "public-warning");
  await tab.main.getByRole("switch", { checked: true }).waitFor();
  await ask("public");
  await reach(tab, tab.main.getByRole("switch"), "Space");
  await tab.main.getByRole("switch", { checked: false }).waitFor();
  await ask("private");
  await tab.see("The bucket is public all the same");
}

/** @param {Stage} stage */
export async function newSettings({ tab }) {
  await tab.go("buckets/forms/settings");
  await press(tab, "Add rule");
  await type(tab, { "Name": "logs", "Prefix": "logs/", "Days until objects": "100000" });
  await tab.see("would delete nothing now. 2 more will follow", tab.dialog);
  await type(tab, { "Days until objects": "1" });
  await tab.see("would delete 2 objects (8 B) now", tab.dialog);
  await finish(tab, "lifecycle-rule");

  await press(tab, "Add CORS rule");
  await type(tab, { "Origins": "https://a.example, https://b.example", "Request headers": "*" });
  await reach(tab, tab.dialog.getByLabel("PUT"), "Space");
  await finish(tab, "cors-rule");

  await press(tab, "Add event rule");
  await type(tab, { Name: "images", Suffix: ".jpg" });
  await reach(tab, tab.dialog.getByLabel("Written"), "Space");
  await finish(tab, "event-rule");

  await press(tab, "Edit encryption");
  await reach(tab, tab.dialog.getByLabel(/^Method/), "End");
  await type(tab, { "Key name": "not valid" });
  await tab.page.keyboard.press("Enter");
  await tab.see("without spaces", tab.dialog);
  await type(tab, { "Key name": "archive" });
  await finish(tab, "encryption");
  await tab.see("archive", tab.card("Encryption"));
  await check(tab);
  await tab.screenshot("settings");
}

/** @param {Stage} stage */
export async function editSettings({ tab, ask }) {
  await tab.go("buckets/kept/settings");
  await tab.perform("Edit rule first", { Name: "renamed" });
  await tab.perform("Edit rule dated", { Name: "renamed too" });
  await tab.perform("Edit CORS rule first", { Name: "renamed" });
  await tab.perform("Edit event rule first", { Name: "renamed" });
  await tab.perform("Edit encryption", { "Key name": "renamed" });
  await ask("compare");

  await tab.click("Edit CORS rule renamed");
  await ask("change");
  await tab.click("Save");
  await tab.see("Someone has changed this rule", tab.dialog);
  await tab.click("Cancel");
  await tab.perform("Delete event rule renamed");
  await tab.see("No rules.", tab.card("Events"));
}

/** @param {Stage} stage */
export async function staleForms({ tab, ask }) {
  const settings = "buckets/stale/settings";
  for (const [route, opener] of [
    [settings, "Add policy"], ["policies/stale", "Edit policy"], [settings, "Delete policy"],
    [settings, "Edit encryption"], [settings, "Edit default"],
  ]) {
    await tab.go("buckets");
    await tab.go(route);
    await tab.click(opener);
    await ask(opener);
    await tab.dialog.locator("[type=submit]").click();
    await tab.see("Someone has changed this meanwhile", tab.dialog);
    await tab.click("Cancel");
  }
}

/** @param {Stage} stage */
export async function policyLines({ tab }) {
  /** @param {string} principal */
  const policy = (principal) => `{
    "Version": "2012-10-17",
    "Statement": [{${principal} "Effect": "Allow", "Action": "s3:GetObject", "Resource": "ARN"}, {
      ${principal}
      "Effect": "Allow",
      "Action": [
        "s3:GetObject",
        "s3:PutObject"
      ],
      "Resource": "ARN"
    }]\n}`.replaceAll("ARN", "arn:aws:s3:::lines/*");
  for (const [route, opener, principal] of [
    ["buckets/lines/settings", "Add policy", '"Principal": "*",'], ["policies", "Create policy", ""],
    ["users/lines", "Create key", ""],
  ]) {
    await tab.go(route);
    await tab.click(opener);
    if (route === "policies") await tab.fill({ Name: "lines" });
    for (const [right, wrong, line] of /** @type {const} */ ([
      ['"s3:GetObject",\n', '"s3:GetObject"\n', 7], ["s3:PutObject", "s3:PutObjekt", 8],
      ['"Allow",\n', '"Permit",\n', 5], ["2012-10-17", "2012", 2],
      [',\n      "Resource"', ',\n      "Resuorce"', 10],
    ])) {
      const text = policy(principal).replace(right, wrong);
      await tab.dialog.locator("textarea").fill(text);
      await tab.dialog.locator("[type=submit]").click();
      await tab.see(`Line ${line}: `, tab.dialog.getByRole("alert"));
      assert.equal(await tab.dialog.locator("textarea").evaluate(
        (/** @type {HTMLTextAreaElement} */ it) => it.value.slice(it.selectionStart, it.selectionEnd)),
      text.split("\n")[line - 1]);
    }
    if (principal) await tab.screenshot("policy-error");
    await tab.click("Cancel");
  }
}

/** @param {Stage} stage */
export async function createExistingBucket({ tab }) {
  await tab.go("buckets");
  await tab.click("Create bucket");
  await tab.fill({ "Name": "existing", "Keep versions": true });
  await tab.click("Create");
  await tab.see("exists already", tab.dialog);
  await tab.click("Cancel");
}

/** @param {Stage} stage */
export async function offeredSettings({ newTab, given }) {
  const tab = await newTab();
  await tab.signIn([given.access_key, given.secret_key]);
  await tab.main.getByRole("link", { name: "offered" }).waitFor();
  await tab.go("buckets/offered/settings");
  await check(tab);
  await tab.screenshot("settings-limited");
  assert.deepEqual(await tab.main.getByRole("heading", { level: 2 }).allInnerTexts(),
    ["Versioning", "Usage and quota", "Lifecycle", "CORS"]);
  assert.deepEqual(await tab.main.getByRole("button").allInnerTexts(), ["Add CORS rule"]);
  await tab.go("buckets");
  assert.deepEqual(await tab.main.getByRole("button").allInnerTexts(), []);
  await tab.go("namespaces/offered");
  assert.deepEqual(await tab.main.getByRole("button").allInnerTexts(), ["key"]);
}

/** @param {Stage} stage */
export async function nodeAndEvents({ tab, ask }) {
  await tab.go("nodes");
  await reach(tab, tab.main.getByRole("link", { name: "Node 3" }));
  await tab.arrive("Node 3");
  await tab.main.getByRole("progressbar", { name: "Used share of the CPU" }).waitFor();
  await tab.see(/Version\s*\d+\.\d+/);
  await tab.see("node-3", tab.card("Drives"));
  await check(tab);
  await tab.screenshot("node");
  await ask("kill");
  await tab.see("Node 3 does not answer", tab.card("Process"));
  await tab.see("Node 3 cannot be reached", tab.card("Recent events"));
  await tab.screenshot("node-down");
  await ask("start");
  await reach(tab, tab.main.getByRole("link", { name: "All events" }));
  await tab.arrive("Events");
  await tab.see("Resolved", tab.row("Node 3 cannot be reached"));
  await check(tab);
  await tab.screenshot("events");
  await tab.go("overview");
  await tab.see("p99");
  await tab.screenshot("overview");
}

/** @param {Stage} stage */
export async function pageLosesItsNode({ tab, ask }) {
  await tab.go("overview");
  await tab.main.locator(".health").first().waitFor();
  await ask("freeze");
  await tab.main.locator(".health").first().waitFor({ state: "detached" });
  await tab.see("This view is out of date");
  assert.doesNotMatch(await tab.main.innerText(), /healthy|Nodes up/);
  await tab.checkAccessibility();
  await tab.screenshot("overview-lost");
  await ask("thaw");
  await tab.see(/Nodes up\s*3 of 3/);

  await tab.go("nodes");
  await ask("kill");
  await tab.see("Unknown", tab.row("Node 1"));
  await ask("start");
  await tab.see(/^Up$/, tab.row("Node 1"));
}

/** @param {Stage} stage */
export async function serverExplains({ tab, ask }) {
  await tab.go("buckets");
  await tab.click("Create bucket");
  await tab.fill({ Name: "without-majority" });
  await ask("kill");
  await tab.click("Create");
  await tab.see(/\(.*(shard|leader).*\)/, tab.dialog.getByRole("alert"));
  await tab.screenshot("explained");
  await tab.click("Cancel");
}
