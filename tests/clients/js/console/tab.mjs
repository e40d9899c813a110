// A tab of headless Chromium that shows the console, and the steps that scenarios share.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const ROOT = new URL("../../../../", import.meta.url);
const require = createRequire(new URL("build/venv/js/", ROOT));

/** @import { Browser, BrowserContextOptions, Locator, Page, Route } from "playwright-core" */

/** @typedef {[accessKey: string, secretKey: string]} Key */
/** @typedef {Record<string, string | boolean>} Fields values by their labels */

/** A bound, not an expectation: tests share the machine. */
const WAIT_MS = 45000;

/**
 * @param {string} executablePath
 * @returns {Promise<Browser>}
 */
export const launch = (executablePath) => require("playwright-core").chromium.launch({
  executablePath,
  args: ["--disable-gpu", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
});

/**
 * Replaces the embedded files by those of the work tree, to try a change without a build.
 * @param {Route} route
 */
async function serveFromDisk(route) {
  const name = new URL(route.request().url()).pathname.slice("/console/".length) || "index.html";
  const file = fileURLToPath(new URL(`src/console/assets/${name}`, ROOT));
  if (name === "index.html" || !existsSync(file)) await route.continue();
  else await route.fulfill({ path: file });
}

export class Tab {
  /** @type {string[]} script errors, violations of the CSP, alerts and foreign requests */
  problems = [];

  /**
   * @param {Browser} browser
   * @param {string} api the URL of a node's API port
   * @param {BrowserContextOptions} [options]
   */
  static async open(browser, api, options = {}) {
    const context = await browser.newContext({
      viewport: { width: 1280, height: 800 }, reducedMotion: "reduce", ...options,
    });
    context.setDefaultTimeout(Number(process.env.CONSOLE_WAIT_MS ?? WAIT_MS));
    if (process.env.CONSOLE_FROM_DISK) await context.route(`${api}/console/**`, serveFromDisk);
    return new Tab(await context.newPage(), api);
  }

  /**
   * @param {Page} page
   * @param {string} api
   */
  constructor(page, api) {
    this.page = page;
    this.api = api;
    this.main = page.getByRole("main");
    this.dialog = page.getByRole("dialog");
    const inConsole = () => page.url().startsWith(`${api}/console/`);
    page.on("pageerror", (error) => this.problems.push(error.stack ?? error.message));
    page.on("dialog", (dialog) => {
      this.problems.push(`${dialog.type()}: ${dialog.message()}`);
      dialog.dismiss();
    });
    page.on("console", (message) => {
      if (inConsole() && message.text().includes("Content Security Policy")) {
        this.problems.push(message.text());
      }
    });
    page.on("request", (request) => {
      // The viewer for PDF loads its own files, which are part of the browser.
      const allowed = [`${api}/`, "chrome://", "chrome-extension://"];
      const foreign = !allowed.some((start) => request.url().startsWith(start))
        && !request.isNavigationRequest();
      if (foreign && inConsole()) this.problems.push(`a request to ${request.url()}`);
    });
  }

  /** @param {Key} key */
  async signIn([accessKey, secretKey]) {
    await this.page.goto(`${this.api}/console/`);
    await this.fill({ "Access key": accessKey, "Secret key": secretKey }, this.main);
    await this.click("Sign in");
    await this.signedIn();
  }

  async signedIn() {
    await this.page.locator(".account").waitFor({ state: "attached" });
    await this.loaded();
  }

  /**
   * Opens a page, and waits until all its parts are loaded.
   * @param {string} route what follows "#/"
   */
  async go(route) {
    await this.page.evaluate((hash) => new Promise((resolve) => {
      if (location.hash === hash) resolve(null);
      addEventListener("hashchange", () => setTimeout(resolve), { once: true });
      location.hash = hash;
    }), `#/${route}`);
    await this.loaded();
  }

  loaded() {
    return this.page.locator(".skeleton").first().waitFor({ state: "detached" });
  }

  /**
   * @param {string} name of a button
   * @param {Locator | Page} [within]
   */
  click(name, within = this.page) {
    return within.getByRole("button", { name, exact: true }).click();
  }

  /**
   * Presses Tab until a control has the focus, and then a key.
   * @param {Locator} control
   * @param {string} key
   * @param {"Tab" | "Shift+Tab"} [step]
   */
  async press(control, key, step = "Tab") {
    await control.waitFor();
    for (let steps = 0; !await control.evaluate((it) => it === document.activeElement); steps++) {
      assert(steps < 40, `${control} is too far away for the keyboard`);
      await this.page.keyboard.press(step);
    }
    await this.page.keyboard.press(key);
  }

  /** @param {string} name of a link */
  follow(name) {
    return this.main.getByRole("link", { name, exact: true }).click();
  }

  /**
   * @param {string | RegExp} text
   * @param {Locator | Page} [within]
   */
  see(text, within = this.page) {
    return within.getByText(text).first().waitFor();
  }

  /** @param {string} title */
  card(title) {
    return this.main.locator("section")
      .filter({ has: this.page.getByRole("heading", { name: title, exact: true }) });
  }

  /** @param {string | RegExp} text */
  row(text) {
    return this.main.getByRole("row").filter({ hasText: text });
  }

  /**
   * @param {Fields} fields
   * @param {Locator | Page} [within]
   */
  async fill(fields, within = this.dialog) {
    for (const [label, value] of Object.entries(fields)) {
      const control = within.getByLabel(new RegExp(`^${label}`)).first();
      if (typeof value === "boolean") await control.setChecked(value);
      else if (await control.evaluate((it) => it.matches("select"))) {
        await control.selectOption({ label: value });
      } else await control.fill(value);
    }
  }

  /**
   * Fills in and sends the open dialog, which must then close.
   * @param {Fields} [fields]
   */
  async submit(fields = {}) {
    const id = await this.dialog.getAttribute("aria-labelledby");
    await this.fill(fields);
    await this.dialog.locator("[type=submit]").click();
    await this.page.locator(`#${id}`).waitFor({ state: "detached" });
  }

  /**
   * Presses a button, and sends the dialog that it opens.
   * @param {string} name
   * @param {Fields} [fields]
   */
  async perform(name, fields) {
    await this.click(name, this.main);
    await this.submit(fields);
  }

  /** @param {string} title of the page that must appear */
  async arrive(title) {
    await this.main.getByRole("heading", { level: 1, name: title, exact: true }).waitFor();
    await this.loaded();
  }

  /**
   * Uploads files into the open folder, with the button.
   * @param {Parameters<Locator["setInputFiles"]>[0]} files
   */
  async upload(files) {
    const chooser = this.page.waitForEvent("filechooser");
    await this.click("Upload");
    await (await chooser).setFiles(files);
  }

  /** Waits until all uploads have succeeded, and closes their panel. */
  async uploaded() {
    await this.see(/^(\d+) of \1 files? uploaded$/);
    await this.click("Close uploads");
  }

  /**
   * Creates a key for the user whose page is open.
   * @param {Fields} [fields]
   * @returns {Promise<Key>}
   */
  async createKey(fields) {
    await this.perform("Create key", fields);
    await this.see("Copy the secret key now.");
    const read = (/** @type {string} */ name) =>
      this.dialog.getByRole("textbox", { name }).inputValue();
    const key = /** @type {Key} */ ([await read("Access key"), await read("Secret key")]);
    await this.click("Done");
    return key;
  }

  /**
   * Saves a picture of the page if CONSOLE_SCREENSHOTS names a directory.
   * @param {string} name
   */
  async screenshot(name) {
    const directory = process.env.CONSOLE_SCREENSHOTS;
    if (directory) await this.page.screenshot({ path: `${directory}/${name}.png`, fullPage: true });
  }

  /** Fails if axe-core finds a serious violation in the page as it is. */
  async checkAccessibility() {
    if (!await this.page.evaluate(() => "axe" in window)) {
      await this.page.evaluate(readFileSync(require.resolve("axe-core/axe.min.js"), "utf8"));
    }
    // Only the rule for contrast depends on the theme.
    for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
      await this.page.emulateMedia({ colorScheme });
      /** @type {import("axe-core").AxeResults} */
      const { violations } = await this.page.evaluate(
        (runOnly) => Reflect.get(window, "axe").run({ runOnly, resultTypes: ["violations"] }),
        colorScheme === "dark" ? ["color-contrast"] : undefined);
      const serious = violations
        .filter(({ impact }) => impact === "serious" || impact === "critical")
        .map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
      assert.deepEqual(serious, [], `${this.page.url()} in the ${colorScheme} theme`);
    }
  }
}
