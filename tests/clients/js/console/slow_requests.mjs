// The page of slow requests.

import { check } from "./check.mjs";

/** @import { Stage } from "./run.mjs" */

/** @param {Stage} stage */
export async function slowRequest({ tab, given: { path } }) {
  await tab.go("slow-requests");
  await check(tab);
  await tab.screenshot("slow-requests");
  await tab.press(tab.row(path).getByRole("button", { name: "Show steps" }), "Enter");
  await tab.see("Log sync", tab.dialog);
  await check(tab);
  await tab.screenshot("slow-request-steps");
}
