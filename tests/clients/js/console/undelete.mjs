// Undeleting while other clients write.

/** @import { Stage } from "./run.mjs" */

/** @param {Stage} stage */
export async function undeleteWhileSuspended({ tab, given: { bucket }, ask }) {
  await tab.go(`buckets/${bucket}`);
  await tab.click("Versions and deleted");
  await tab.see("Deleted", tab.row("gone/"));
  // Another client writes between the job's listing and its first change.
  await tab.page.route(/[?&]versions.*prefix=gone|prefix=gone.*[?&]versions/, async (route) => {
    const response = await route.fetch();
    await ask("listed");
    await route.fulfill({ response });
  });
  await tab.perform("Undelete gone/", {});
  await tab.see("It has been written again.");
}
