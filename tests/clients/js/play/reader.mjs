// A reader of the page of `drumlin-sim play`, in headless Chromium.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { Tab } from "../console/tab.mjs";

/** @import { Browser } from "playwright-core" */

/**
 * Starts a server on a free port.
 * @param {string} simulator
 * @param {string[]} [more] arguments
 */
export async function serve(simulator, more = []) {
  const server = spawn(simulator, ["play", "--port", "0", ...more], { stdio: ["ignore", "pipe", "inherit"] });
  process.on("exit", () => server.kill());
  const [line] = await once(createInterface({ input: server.stdout }), "line");
  server.unref();
  server.stdout.destroy();
  return String(line.match(/http:\S+/)[0]);
}

export class Reader extends Tab {
  /**
   * @param {Browser} browser
   * @param {string} url
   * @param {{ width: number, height: number }} [viewport]
   */
  static async of(browser, url, viewport = { width: 1400, height: 900 }) {
    const context = await browser.newContext({ viewport, reducedMotion: "reduce" });
    const reader = new Reader(await context.newPage(), url);
    reader.page.on("console", (message) => {
      if (message.text().includes("Content Security Policy")) reader.problems.push(message.text());
    });
    await reader.page.goto(url);
    await reader.settled();
    return reader;
  }

  /** Waits until the last run is shown. */
  settled() {
    return this.page.locator('main[aria-busy="false"]').waitFor();
  }

  /** @param {string} id */
  text(id) {
    return this.page.locator(`#${id}`).innerText();
  }

  /** @param {string[]} names of buttons */
  async act(...names) {
    for (const name of names) {
      await this.click(name);
      await this.settled();
    }
  }

  /** @param {number} ms */
  goTo(ms) {
    return this.page.getByLabel("Simulated time").fill(String(ms));
  }

  /** @param {number} node */
  choose(node) {
    return this.page.getByRole("radio", { name: String(node) }).check();
  }

  /** @param {boolean} off */
  async switchRule(off) {
    await this.page.getByLabel("Switch the rule off").setChecked(off);
    await this.settled();
  }

  /** @param {string} name */
  async openLesson(name) {
    await this.page.locator(`nav a[href="#${name}"]`).click();
    await this.page.locator(`nav a[href="#${name}"][aria-current]`).waitFor();
    await this.settled();
  }

  /** The texts that are covered, or do not fit their box, the picture or the window. */
  clipped() {
    return this.page.evaluate(() => {
      /** @type {(inner: Element, outer: Element) => boolean} */
      const leaves = (inner, outer) => {
        const [a, b] = [inner, outer].map((each) => each.getBoundingClientRect());
        return a.left < b.left - 1 || a.right > b.right + 1 || a.top < b.top - 1 || a.bottom > b.bottom + 1;
      };
      /** @type {(one: Element, other: Element) => boolean} */
      const overlap = (one, other) => {
        const [a, b] = [one, other].map((each) => each.getBoundingClientRect());
        return a.left < b.right - 2 && b.left < a.right - 2 && a.top < b.bottom - 2 && b.top < a.bottom - 2;
      };
      const labels = [...document.querySelectorAll("svg text")].filter((text) => text.textContent &&
        [text.parentElement?.querySelector("rect"), text.closest("svg")].some((box) => box && leaves(text, box)));
      const cells = [...document.querySelectorAll("td, th, button, .panel, html")].filter(
        (each) => each.scrollWidth > each.clientWidth + 1);
      const boxes = [...document.querySelectorAll("svg rect")];
      const covered = boxes.filter((box, i) => boxes.slice(i + 1).some((later) => overlap(box, later)));
      return [...labels, ...cells, ...covered.map((box) => box.parentElement ?? box)]
        .map((each) => `${each.tagName}: ${each.textContent.slice(0, 80)}`);
    });
  }
}
