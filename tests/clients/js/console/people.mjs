// Scenarios with signing in, users, groups, policies and tenants.

import assert from "node:assert/strict";

/** @import { Stage } from "./run.mjs" */
/** @import { Tab } from "./tab.mjs" */

/** @param {Tab} tab */
const sections = (tab) =>
  tab.page.getByRole("navigation", { name: "Main" }).getByRole("link").allInnerTexts();

/**
 * Presses Tab until the focus is on the control with this text.
 * @param {Tab} tab
 * @param {string} text
 */
async function tabTo({ page }, text) {
  for (let presses = 0; presses < 40; presses++) {
    await page.keyboard.press("Tab");
    const name = await page.evaluate(() => {
      const focused = /** @type {HTMLElement} */ (document.activeElement);
      return focused.ariaLabel ?? (focused.closest("label") ?? focused).innerText;
    });
    if (name.trim() === text) return;
  }
  assert.fail(`the Tab key does not reach "${text}"`);
}

/** @param {Stage} stage */
export async function keyboardAlone({ newTab, given }) {
  const tab = await newTab();
  const { keyboard } = tab.page;
  await tab.page.goto(`${tab.api}/console/`);
  await tab.arrive("Sign in");
  await tab.checkAccessibility();
  await tabTo(tab, "Access key");
  await keyboard.type(given.access_key);
  await tabTo(tab, "Secret key");
  await keyboard.type("wrong\n");
  await tab.main.getByRole("alert").waitFor();
  await keyboard.press("Control+A");
  await keyboard.type(`${given.secret_key}\n`);
  await tab.signedIn();

  const cookies = await tab.page.context().cookies();
  assert.ok(cookies.length > 0);
  for (const { httpOnly, sameSite } of cookies) assert.ok(httpOnly && sameSite !== "None");

  await tabTo(tab, "Buckets");
  await keyboard.press("Enter");
  await tab.arrive("Buckets");
  await tabTo(tab, "Create bucket");
  await keyboard.press("Enter");
  await tab.dialog.waitFor();
  await keyboard.press("Escape");
  await tab.dialog.waitFor({ state: "detached" });
  await keyboard.press("Enter"); // the focus has returned to the button
  await tab.dialog.waitFor();
  await keyboard.type("keyboard\n");
  await tab.arrive("keyboard");

  await tabTo(tab, "Sign out");
  await keyboard.press("Enter");
  await tab.arrive("Sign in");
}

/** @param {Stage} stage */
export async function singleSignOn({ tab, newTab }) {
  await tab.go("policies");
  await tab.perform("Create policy", {
    Name: "watchers",
    Policy: JSON.stringify({
      Version: "2012-10-17",
      Statement: [{ Effect: "Allow", Action: "admin:ViewStatus", Resource: "*" }],
    }),
  });
  await tab.arrive("watchers");
  await tab.go("groups");
  await tab.perform("Create group", { Name: "admins" });
  await tab.perform("Attach policy", { Policy: "watchers" });
  await tab.see("watchers", tab.card("Policies"));

  const other = await newTab();
  for (const login of ["guest", "admin"]) {
    await other.page.context().clearCookies();
    await other.page.goto(`${other.api}/console/`);
    await other.follow("Continue with corp");
    await other.fill({ Login: login, Password: "any" }, other.main);
    await other.click("Sign in");
    if (login === "guest") await other.main.getByRole("alert").waitFor(); // is in no group
  }
  await other.signedIn();
  await other.see(/Nodes up\s*3 of 3/);
  assert.ok(!(await sections(other)).includes("Users"));
  await other.go("nodes");
  assert.equal(await other.main.getByRole("button").count(), 0);

  await tab.go("users");
  await tab.see("Single sign-on", tab.row("admin"));
}

/** @param {Stage} stage */
export async function userWithQuota({ tab, newTab }) {
  await tab.go("users");
  await tab.perform("Create user", { "Name": "carol", "Storage": "1", "Unit of storage": "KiB" });
  await tab.arrive("carol");
  await tab.see("of 1 KiB");
  const key = await tab.createKey();

  const carol = await newTab();
  await carol.signIn(key);
  assert.deepEqual(await sections(carol), ["Buckets", "Namespaces", "Usage", "Transactions"]);
  await carol.see("No buckets yet");
  await carol.perform("Create bucket", { Name: "carols" });
  await carol.arrive("carols");
  await carol.upload({ name: "too-large", mimeType: "text/plain", buffer: Buffer.alloc(2048) });
  await carol.see(/quota/i, carol.page.getByRole("region", { name: "Uploads" }));

  await tab.follow("Check access");
  await tab.arrive("Access check");
  for (const [Bucket, verdict] of [["carols", "Allowed"], ["roots", "Denied"]]) {
    await tab.fill({ Bucket, Key: "any" }, tab.main);
    await tab.click("Check");
    await tab.see(verdict, tab.card("Answer"));
  }

  await tab.go("users/carol");
  await tab.click("Disable user");
  await tab.see("User disabled.");
  await carol.go("usage");
  await carol.see("Your session has ended");
}

/** @param {Stage} stage */
export async function tenant({ tab }) {
  await tab.go("tenants");
  await tab.perform("Create tenant", { Name: "acme" });
  await tab.perform("Edit quota of acme", { "Requests per second": "500" });
  await tab.see("500 requests/s", tab.row("acme"));
  await tab.go("groups");
  await tab.perform("Create group", { Name: "acme/staff" });
  await tab.arrive("acme/staff");
  await tab.go("users");
  await tab.perform("Create user", { Name: "acme/dave" });
  await tab.arrive("acme/dave");
  await tab.perform("Add to group", { Group: "acme/staff" });
  await tab.click("Remove acme/staff");
  await tab.see("In no group.");
  await tab.perform("Delete user");
  await tab.arrive("Users");
  await tab.go("groups/acme%2Fstaff");
  await tab.click("Disable group");
  await tab.see(/This group is disabled/);
  await tab.click("Enable group");
  await tab.see("Group enabled.");
  await tab.perform("Delete group");
  await tab.arrive("Groups");
  await tab.go("tenants");
  await tab.perform("Delete acme");
  await tab.row("acme").waitFor({ state: "detached" });
}
