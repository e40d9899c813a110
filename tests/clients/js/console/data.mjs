// Scenarios with buckets and namespaces.

import assert from "node:assert/strict";
import { text } from "node:stream/consumers";

/** @import { Stage } from "./run.mjs" */
/** @import { Tab } from "./tab.mjs" */

/**
 * @param {string} name
 * @param {string} content
 */
const textFile = (name, content) =>
  ({ name, mimeType: "text/plain", buffer: Buffer.from(content) });

/**
 * @param {Tab} tab
 * @param {string} name
 * @param {import("./tab.mjs").Fields} [options]
 */
async function createBucket(tab, name, options) {
  await tab.go("buckets");
  await tab.perform("Create bucket", { Name: name, ...options });
  await tab.arrive(name);
}

/**
 * Shares the object whose page is open, and reads it by the link.
 * @param {Tab} tab
 */
async function fetchShared(tab) {
  await tab.perform("Share");
  const link = await tab.dialog.getByRole("textbox", { name: "Link" }).inputValue();
  await tab.click("Done");
  return (await fetch(link)).text();
}

/** @param {Stage} stage */
export async function uploadLargeFile({ tab, given }) {
  await createBucket(tab, "large");
  await tab.upload(given.path);
  await tab.page.getByRole("progressbar", { name: "large.bin" }).waitFor();
  await tab.uploaded();
  await tab.see("100 MiB", tab.row("large.bin"));
}

/** @param {Stage} stage */
export async function dropAndReplace({ tab }) {
  await createBucket(tab, "dropped");
  await tab.perform("Create folder", { Name: "inbox" });
  await tab.follow("inbox/");
  await tab.arrive("inbox");
  for (const content of ["first", "second"]) {
    const dataTransfer = await tab.page.evaluateHandle((part) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([part], "a note.txt", { type: "text/plain" }));
      return transfer;
    }, content);
    await tab.page.dispatchEvent("h1", "dragover", { dataTransfer });
    await tab.see("Drop to upload to dropped/inbox/");
    await tab.page.dispatchEvent("h1", "drop", { dataTransfer });
    if (content === "second") await tab.click("Replace inbox/a note.txt");
    await tab.uploaded();
  }
  await tab.follow("a note.txt");
  await tab.see("second", tab.card("Preview"));

  const download = tab.page.waitForEvent("download");
  await tab.follow("Download");
  assert.equal((await download).suggestedFilename(), "a note.txt");
  assert.equal(await text(await (await download).createReadStream()), "second");

  assert.equal(await fetchShared(tab), "second");

  await tab.go("buckets/dropped");
  await tab.perform("Delete inbox/");
  await tab.see("Nothing here yet");
  await tab.follow("Settings");
  await tab.perform("Delete bucket");
  await tab.arrive("Buckets");
}

/** @param {Stage} stage */
export async function unusualKeys({ tab, given }) {
  for (const key of JSON.parse(given.keys)) {
    await tab.go(`buckets/unusual/object?key=${encodeURIComponent(key)}`);
    await tab.see("content", tab.card("Preview"));
    assert.equal(await fetchShared(tab), "content", key);
    await tab.perform("Delete");
    await tab.see("Create folder");
  }
}

/** @param {Stage} stage */
export async function undelete({ tab }) {
  await createBucket(tab, "versions", { "Keep versions": true });
  for (const content of ["first draft", "second draft"]) {
    await tab.upload(textFile("draft.txt", content));
    await tab.uploaded();
  }
  await tab.perform("Delete draft.txt");
  await tab.see("Nothing here yet");
  await tab.click("Versions and deleted");
  await tab.click("Undelete draft.txt");
  await tab.see("Object undeleted.");
  await tab.go("buckets/versions/object?key=draft.txt");
  await tab.see("second draft", tab.card("Preview"));
  await tab.main.getByRole("button", { name: "Restore version" }).click();
  await tab.see("first draft", tab.card("Preview"));
}

/** @param {Stage} stage */
export async function pageThrough({ tab }) {
  await tab.go("buckets/pages");
  await tab.see("key-099");
  await tab.click("Next");
  await tab.see("key-100");
  assert.equal(await tab.row("key-").count(), 5);
  await tab.click("Previous");
  await tab.see("key-000");
  await tab.main.getByRole("searchbox").fill("key-103");
  await tab.see("key-103");
  await tab.row("key-102").waitFor({ state: "detached" });
  assert.equal(await tab.row("key-").count(), 1);
}

/** @param {Stage} stage */
export async function changeSettings({ tab }) {
  await createBucket(tab, "settings", { "Allow locks": true });
  await tab.upload(textFile("contract.txt", "signed"));
  await tab.uploaded();
  await tab.follow("contract.txt");
  await tab.perform("Add tag", { Name: "state", Value: "final" });
  await tab.perform("Edit retention", { "Mode": "Governance", "Retain until": "2099-01-01T12:00" });
  await tab.see("(governance)");
  await tab.click("Place hold");
  await tab.see("Release hold");

  await tab.go("buckets/settings/settings");
  await tab.perform("Edit default", { "Mode": "Governance", "Retain new versions": "3" });
  await tab.see("Retains for 3 days");
  await tab.perform("Add tag", { Name: "team", Value: "legal" });
  await tab.perform("Add rule", { "Name": "logs", "Prefix": "logs/", "Days until objects": "30" });
  await tab.see("Objects after 30 days");
  await tab.click("Disable rule logs");
  await tab.see("Disabled");
  await tab.perform("Edit quota of settings", { Objects: "50" });
  await tab.see("of 50");

  await tab.click("Add policy");
  await tab.fill({ Policy: "{" });
  await tab.click("Save");
  await tab.dialog.getByRole("alert").waitFor();
  await tab.submit({
    Policy: JSON.stringify({
      Version: "2012-10-17",
      Statement: [{
        Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::settings/*",
      }],
    }),
  });
  await tab.see("s3:GetObject", tab.card("Policy"));
}

/** @param {Stage} stage */
export async function editValues({ tab, ask }) {
  await tab.go("namespaces");
  await tab.perform("Create namespace", { Name: "config" });
  await tab.arrive("config");
  await tab.perform("Add value", { Key: "app/color", Value: "green" });
  await tab.see("green", tab.row("app/color"));
  await tab.perform("app/color", { Value: "blue" });
  await tab.see("blue", tab.row("app/color"));

  await tab.click("app/color");
  await tab.fill({ Value: "red" });
  await ask("write");
  await tab.click("Save");
  await tab.see("Someone has changed this value");
  await tab.click("Cancel");

  await tab.follow("Live changes");
  await tab.see(/^Live$/);
  await ask("write");
  await tab.see("written", tab.row("app/color"));

  await tab.follow("Values");
  await tab.perform("Delete app/color");
  await tab.see("No values yet");
}
