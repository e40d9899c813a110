// Scenarios with many objects and folders at once.

import assert from "node:assert/strict";
import { check } from "./check.mjs";

/** @import { Locator, Route } from "playwright-core" */
/** @import { Stage } from "./run.mjs" */
/** @import { Fields, Tab } from "./tab.mjs" */

/** A bound for thousands of requests on a shared machine. */
const LONG = { timeout: 400000 };

const REPLACE = { "If an object": "Replace it" };

/**
 * @param {Tab} tab
 * @param {"button" | "link" | "checkbox"} role
 * @param {string} name
 */
const control = (tab, role, name) => tab.page.getByRole(role, { name, exact: true });

/** @param {Tab} tab */
const names = (tab) => tab.main.locator("td.main .item").allTextContents();

/**
 * Waits until the table has these names, in this order.
 * @param {Tab} tab
 * @param {string[]} expected
 */
async function seeNames(tab, expected) {
  await tab.page.waitForFunction((wanted) => wanted === JSON.stringify(
    [...document.querySelectorAll("td.main .item")].map((item) => item.textContent)),
  JSON.stringify(expected)).catch(() => undefined);
  assert.deepEqual(await names(tab), expected);
}

/**
 * @param {Tab} tab
 * @param {...string} keys
 */
async function choose(tab, ...keys) {
  for (const key of keys) await control(tab, "checkbox", `Select ${key}`).check();
}

/**
 * @param {Tab} tab
 * @param {string} name of a picture
 */
async function inspect(tab, name) {
  await tab.screenshot(name);
  await check(tab);
}

/**
 * Reads and closes the report of the only job.
 * @param {Tab} tab
 * @param {string} summary
 * @returns {Promise<string[]>} its lines
 */
async function report(tab, summary) {
  const panel = tab.page.locator(".job");
  assert.equal((await panel.getByRole("alert").innerText(LONG)).trim(), summary);
  const lines = await panel.getByRole("listitem").allTextContents();
  await panel.getByRole("button", { name: "Close" }).click();
  await panel.waitFor({ state: "detached" });
  return lines.sort();
}

/**
 * Sends the open dialog, which must refuse, and closes it.
 * @param {Tab} tab
 * @param {Fields} fields
 * @param {string} reason
 */
async function refused(tab, fields, reason) {
  await tab.fill(fields);
  await tab.dialog.locator("[type=submit]").click();
  await tab.see(reason, tab.dialog.getByRole("alert"));
  await tab.click("Cancel", tab.dialog);
}

/**
 * @param {Tab} tab
 * @param {string} path
 * @param {() => Promise<unknown>} begin
 */
async function saveDownload(tab, path, begin) {
  const download = tab.page.waitForEvent("download", LONG);
  await begin();
  await (await download).saveAs(path);
}

/** @param {Stage} stage */
export async function folderByKeyboard({ tab, given: { bucket, folder, archive }, ask }) {
  const { keyboard } = tab.page;
  const finished = (/** @type {string} */ text) => tab.page.getByText(text, { exact: true }).waitFor(LONG);
  /** @type {(name: string, within?: Locator) => Promise<void>} */
  const press = (name, within = tab.main) =>
    tab.press(within.getByRole("button", { name, exact: true }), "Enter");
  await tab.go(`buckets/${bucket}`);

  const chooser = tab.page.waitForEvent("filechooser");
  await press("Upload folder");
  await (await chooser).setFiles(folder);
  await finished("2,000 of 2,000 files uploaded");
  await press("Close uploads", tab.page.getByRole("region", { name: "Uploads" }));

  await press("Rename project/");
  await tab.dialog.waitFor();
  await inspect(tab, "rename");
  await keyboard.type("renamed\n");
  await tab.page.getByRole("progressbar", { name: "Move project/" }).waitFor();
  await tab.screenshot("progress");
  await finished("2,000 objects moved.");
  await seeNames(tab, ["renamed/"]);

  await tab.press(control(tab, "checkbox", "Select all on this page"), "ArrowDown");
  await keyboard.press("Space");
  await tab.see("1 selected");
  await keyboard.press("Enter");
  await press("Delete");
  await press("Delete", tab.dialog);
  await finished("2,000 objects deleted.");
  await tab.see("Nothing here yet");
  await ask("deleted");

  await press("Versions and deleted");
  await tab.see("Deleted", tab.row("renamed/"));
  await inspect(tab, "deleted-folders");
  await press("Undelete renamed/");
  await press("Undelete", tab.dialog);
  await finished("2,000 objects undeleted.");

  await press("Current");
  await seeNames(tab, ["renamed/"]);
  await saveDownload(tab, archive, () => tab.press(control(tab, "link", "Download renamed/"), "Enter"));
}

/** @param {Stage} stage */
export async function copyAndMoveSelection({ tab, given: { bucket, other, archive }, ask }) {
  await tab.go(`buckets/${bucket}`);
  await inspect(tab, "folder");
  await choose(tab, "docs/");
  await control(tab, "checkbox", "Select b.txt").click({ modifiers: ["Shift"] });
  await tab.see("3 selected");
  await inspect(tab, "selection");
  await saveDownload(tab, archive, () => tab.click("Download"));
  await tab.click("Copy");
  await tab.dialog.waitFor();
  await inspect(tab, "copy");
  await tab.submit({ "To bucket": other, "Into folder": "/copies" });
  await tab.see("7 objects copied.");
  await ask("copied");

  await choose(tab, "docs/", "a.txt", "b.txt");
  await tab.perform("Move", { "Into folder": "moved" });
  await tab.see("7 objects moved.");
  await seeNames(tab, ["moved/", "stays.txt"]);

  await tab.follow("stays.txt");
  await tab.perform("Rename", { "New name": "stayed.txt" });
  await seeNames(tab, ["moved/", "stayed.txt"]);
}

/** @param {Stage} stage */
export async function existingTargets({ tab, given: { bucket }, ask }) {
  await tab.go(`buckets/${bucket}`);
  await tab.perform("Rename old/", { "New name": "new" });
  assert.deepEqual(await report(tab, "1 of 2 objects moved, 1 skipped."),
    ['old/bothSkipped, because "new/both" exists.']);
  await ask("skipped");
  await tab.perform("Rename old/", { "New name": "new", ...REPLACE });
  await seeNames(tab, ["new/"]);
}

/** @param {Stage} stage */
export async function overlappingFolders({ tab, given: { bucket } }) {
  await tab.go(`buckets/${bucket}?prefix=a/`);
  await choose(tab, "a/a/");
  for (const [folder, reason] of [
    ["a/a/deeper", "cannot be put into itself"], ["a", "is there already"], ["", "is inside the target"],
  ]) {
    await tab.click("Move");
    await refused(tab, { "Into folder": folder }, reason);
  }
}

/** @param {Stage} stage */
export async function moveWithFaults({ tab, given: { bucket, other }, ask }) {
  await tab.page.route(`**/${bucket}/all/changes`, async (route) => {
    if (route.request().method() === "DELETE") await ask("overwrite");
    await route.continue();
  });
  await tab.page.route(`**/${other}/all/response-lost`, async (route) => {
    await route.fetch();
    await route.abort();
  }, { times: 1 });
  await tab.page.route(`**/${other}/all/unconfirmed`, (route) => route.fulfill({ status: 200 }));
  await tab.go(`buckets/${bucket}`);
  await choose(tab, "all/");
  await tab.perform("Move", { "To bucket": other });
  await tab.page.getByRole("alert").waitFor();
  await inspect(tab, "failures");
  const lines = await report(tab, "2 of 6 objects moved, 4 failed.");
  await tab.page.unrouteAll();
  return lines;
}

/** @param {Stage} stage */
export async function cancelMove({ tab, given: { bucket, other } }) {
  let release = () => {};
  const released = new Promise((resolve) => (release = () => resolve(null)));
  const copying = tab.page.waitForRequest((request) => request.method() === "PUT");
  await tab.page.route(`**/v1/s3/${other}/**`, (/** @type {Route} */ route) =>
    released.then(() => route.continue()));
  await tab.go(`buckets/${bucket}`);
  await choose(tab, "many/");
  await tab.perform("Move", { "To bucket": other });
  await copying;
  await tab.see("0 of 50 objects moved");
  await control(tab, "button", "Cancel Move many/").and(tab.page.locator(":focus")).waitFor();
  await tab.go("usage"); // the job belongs to no page
  await tab.click("Cancel Move many/");
  await tab.see("Waiting for the last requests");
  release();
  const summary = (await tab.page.getByRole("alert").innerText()).trim();
  await report(tab, summary);
  await tab.page.unrouteAll();
  return summary;
}

/** @param {Stage} stage */
export async function copyOneObject({ tab, given: { bucket, key } }) {
  await tab.go(`buckets/${bucket}/object?key=${key}`);
  await tab.perform("Copy", { "Into folder": "copy" });
  await tab.see("1 object copied.");
}

/** @param {Stage} stage */
export async function sortAndGoBack({ tab, given: { bucket }, ask }) {
  const key = (/** @type {number} */ number) => `key-${String(number).padStart(3, "0")}`;
  await tab.go(`buckets/${bucket}`);
  await tab.click("Size");
  await tab.see("All 150 entries, sorted.");
  assert.deepEqual((await names(tab)).slice(0, 2), [key(149), key(148)]);
  await tab.click("Next");
  const second = Array.from({ length: 50 }, (_, index) => key(49 - index));
  await seeNames(tab, second);
  await tab.follow(key(7));
  await tab.arrive(key(7));
  await tab.page.goBack();
  await seeNames(tab, second);
  await tab.page.reload();
  await seeNames(tab, second);

  await ask("delete");
  await tab.click("Refresh");
  await seeNames(tab, second.slice(0, -1));
}

/** @param {Stage} stage */
export async function largeFolder({ tab, given: { bucket } }) {
  await tab.go(`buckets/${bucket}?prefix=big/`);
  await tab.click("Size");
  await tab.see("this order covers 10,000 entries");
  await inspect(tab, "sorted");

  await tab.go(`buckets/${bucket}`);
  await tab.fill({ "Kind of search": "Name contains" }, tab.main);
  await tab.main.getByRole("searchbox").fill("NEEDLE");
  await seeNames(tab, ["big/00007-needle"]);
  await tab.see('Searched up to "big/09998".');
  await inspect(tab, "search");
  await tab.click("Next");
  await seeNames(tab, ["big/last-Needle"]);

  await tab.go(`buckets/${bucket}?prefix=`);
  await tab.perform("Delete big/");
  const { length } = await tab.page.getByRole("alert").waitFor(LONG)
    .then(() => tab.page.locator(".job li").all());
  await tab.see(/^0 of at least 10,000 objects deleted, .* Stopped, because 1,000 have failed\.$/);
  await tab.see(`${length.toLocaleString("en")} failed.`);
  await tab.click("Close Delete big/");
}

/** @param {Stage} stage */
export async function searchByIndex({ tab, given: { bucket } }) {
  await tab.go(`buckets/${bucket}`);
  await tab.fill({ "Kind of search": "By index" }, tab.main);
  await tab.see("This bucket has no index");
  await tab.perform("Add index", { Name: "camera", Field: "meta:camera" });
  await tab.perform("Add index", { Name: "largest", Field: "size", Order: "Descending" });
  await tab.fill({
    "Comparison of camera": "starts with",
    "Value of camera": "a&b",
    "Comparison of largest": "is above",
    "Value of largest": "1",
    "Order by": "largest",
  }, tab.main);
  await tab.click("Search");
  await seeNames(tab, ["trip/large.jpg", "small.jpg"]);
  await inspect(tab, "index");
  await tab.follow("small.jpg");
  await tab.arrive("small.jpg");
  await tab.page.goBack();
  await seeNames(tab, ["trip/large.jpg", "small.jpg"]);
  assert.equal(await tab.main.getByLabel("Value of camera").inputValue(), "a&b");
  await control(tab, "checkbox", "Select all on this page").check();
  await tab.perform("Delete");
  await tab.see("No object matches");
  await tab.perform("Delete index camera");
}

/** @param {Stage} stage */
export async function earlierTime({ tab, given: { bucket, archive }, ask }) {
  await tab.go(`buckets/${bucket}`);
  await seeNames(tab, ["kept/", "later/", "note"]);
  await tab.perform("At a time", { Time: "2020-06-15T12:00" });
  await seeNames(tab, ["gone/", "kept/", "note"]);
  await tab.see("3 entries.");
  await inspect(tab, "earlier");
  await saveDownload(tab, archive, () => tab.follow("Download bucket"));
  await tab.follow("gone/");
  await seeNames(tab, ["b"]);
  await tab.page.goBack();
  await choose(tab, "kept/", "note");
  await tab.click("Copy");
  await refused(tab, { "Into folder": "kept" }, "cannot be put into itself");
  await tab.perform("Copy", REPLACE);
  await tab.see("2 objects copied.");
  await ask("restored");

  await tab.click("Versions and deleted");
  await tab.see("Deleted", tab.row("gone/"));
  assert.equal(await tab.row(/kept\/|later\//).getByText("Deleted").count(), 0);
  await inspect(tab, "versions");
  await tab.perform("Undelete gone/", { "Only if deleted since": "2020-06-15T12:00" });
  await tab.see("1 object undeleted.");
}

/** @param {Stage} stage */
export async function emptyLockedBucket({ tab, given: { bucket } }) {
  await tab.go(`buckets/${bucket}`);
  await tab.click("Empty bucket");
  await tab.dialog.waitFor();
  await inspect(tab, "empty");
  await refused(tab, { Name: "another" }, "not the name of this bucket");
  await tab.perform("Empty bucket", { Name: bucket });
  return report(tab, "5 of 6 versions deleted, 1 failed.");
}

/** @param {Stage} stage */
export async function deletedFoldersOnTwoPages({ tab, given: { bucket } }) {
  const marked = () => tab.row("Deleted").locator(".item").allTextContents();
  await tab.go(`buckets/${bucket}?versions`);
  await tab.see("000/");
  const first = await marked();
  await tab.click("Next");
  await tab.see("149/");
  return [...first, ...await marked()];
}

/** @param {Stage} stage */
export async function limitedToFolders({ newTab, given: { bucket, accessKey, secretKey }, ask }) {
  const tab = await newTab();
  const offered = () => tab.main.locator(".button:visible, .segmented button").allTextContents();
  await tab.signIn([accessKey, secretKey]);
  await tab.go(`buckets/${bucket}`);
  await seeNames(tab, ["home/dana/", "shared/"]);
  await inspect(tab, "limited");
  assert.deepEqual(await offered(), []);

  await tab.follow("shared/");
  await choose(tab, "shared/rules");
  await tab.see("1 selected");
  assert.deepEqual(await offered(), ["Download", "Copy"]);
  await tab.perform("Copy", { "Into folder": "home/dana" });
  await tab.see("1 object copied.");
  await tab.follow("rules");
  await tab.see("shared/rules", tab.card("Preview"));
  await check(tab);
  assert.deepEqual(await offered(), ["Download", "Share", "Copy"]);

  await tab.go(`buckets/${bucket}?prefix=home/`);
  await tab.arrive("dana");
  // The user cannot tell whether the bucket keeps versions, so the console must copy and delete.
  await tab.page.route(/renameObject/, (route) => route.fulfill({ status: 400 }));
  await tab.perform("Rename home/dana/rules", { "New name": "mine" });
  await seeNames(tab, ["mine"]);
  await ask("renamed");
  await tab.perform("Delete home/dana/mine");
  await tab.see("Nothing here yet");
}
