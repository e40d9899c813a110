// What the console corrects or explains, instead of leaving the user with no result.

import assert from "node:assert/strict";
import { check } from "./check.mjs";

/** @import { Stage } from "./run.mjs" */

/** @param {Stage} stage */
export async function correctedOrigins({ tab, given: { bucket } }) {
  await tab.go(`buckets/${bucket}/settings`);
  await tab.see(/^Never matches\s*https:\/\/stored.example\/$/, tab.card("CORS"));
  await tab.click("Add CORS rule");
  for (const wrong of ["https://a.example/app", "a.example"]) {
    await tab.fill({ Origins: `https://b.example, ${wrong}` });
    await tab.click("Add", tab.dialog);
    await tab.see(`"${wrong}" would never match`, tab.dialog);
  }
  await tab.screenshot("origin-refused");
  await tab.submit({
    Origins: "https://a.example/, HTTP://B.example:80, https://*.C.example:443/, *.d.example, "
      + "https://bücher.example:8443, app://Local/",
  });
  await tab.see("app://Local", tab.card("CORS"));
  assert.equal(await tab.main.getByText("Never matches").count(), 1);
  await tab.see(/^On\s*The cluster's default \(SSE-S3\)$/, tab.card("Encryption"));
  await tab.screenshot("origins");
}

/** @param {Stage} stage */
export async function refusedArchive({ tab, given: { bucket } }) {
  await tab.go(`buckets/${bucket}`);
  await tab.follow("Download many/");
  await tab.see("An archive has at most 250000 objects, with 16 MiB of names");
  await tab.screenshot("archive-refused");
  assert.equal(tab.page.context().pages().length, 1);
  assert.equal(await tab.page.locator("iframe").count(), 0);
}

/** @param {Stage} stage */
export async function previewsWithoutType({ tab, given: { bucket } }) {
  for (const key of ["untyped", "from-curl"]) {
    await tab.go(`buckets/${bucket}/object?key=${key}`);
    const image = tab.card("Preview").getByRole("img", { name: key });
    await image.evaluate((it) => /** @type {HTMLImageElement} */ (it).decode());
  }
  await tab.screenshot("untyped");
  await check(tab);
  await tab.go(`buckets/${bucket}/object?key=text`);
  await tab.see("GIF89a is a format", tab.card("Preview"));
}

/** @param {Stage} stage */
export async function tabsOfLimitedUser({ newTab, given: { bucket, accessKey, secretKey } }) {
  const tab = await newTab();
  const links = tab.main.getByRole("navigation", { name: "Sections" }).getByRole("link");
  await tab.signIn([accessKey, secretKey]);
  // A tab that is opened by its address appears together with those that the rights allow.
  for (const [route, ...names] of [
    [`buckets/${bucket}/changes`, "Objects", "Live changes"],
    [`namespaces/${bucket}/changes`, "Values", "Live changes"],
    [`namespaces/${bucket}/settings`, "Values", "Settings"],
    [`buckets/${bucket}/settings`, "Objects", "Settings"],
  ]) {
    await tab.go(route);
    await links.filter({ hasText: names[1] }).waitFor();
    assert.deepEqual(await links.allTextContents(), names);
  }
  await tab.see("Your rights cover no setting.");
  await tab.follow("Objects");
  await tab.arrive("home");
  await tab.screenshot("limited-tabs");
}
