// Previews of PDF, and of text that is not UTF-8.

import assert from "node:assert/strict";
import { check } from "./check.mjs";

/** @import { Stage } from "./run.mjs" */

/** @param {Stage} stage */
export async function previewDocuments({ tab, given: { bucket } }) {
  const open = (/** @type {string} */ key) => tab.go(`buckets/${bucket}/object?key=${key}`);
  for (const [key, text] of [["marked", "Grüße"], ["declared", "日本語"], ["guessed", "Ïðèâåò"]]) {
    await open(key);
    await tab.see(text, tab.card("Preview"));
  }
  await tab.fill({ Encoding: "Cyrillic (Windows-1251)" }, tab.main);
  await tab.see("Привет");
  await tab.screenshot("encoding");
  await check(tab);
  await open("binary");
  await tab.see("No preview");

  for (const [key, outcome] of Object.entries({ "page.pdf": /Failed to load/, "report.pdf": /^\s*1\s*$/ })) {
    await open(key);
    const response = tab.page.waitForResponse((it) => it.request().resourceType() === "document");
    const viewer = tab.page.waitForEvent("framenavigated",
      (frame) => frame.url().startsWith("chrome-extension://"));
    await tab.click("Show PDF");
    assert.equal((await response).headers()["content-type"], "application/pdf");
    await (await viewer).getByText(outcome).first().waitFor();
  }
  await tab.screenshot("pdf");
  await check(tab);
  assert.equal(await tab.page.evaluate(() => localStorage.getItem("ran")), null);
}
