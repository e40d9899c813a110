// Measures how soon the page of `drumlin-sim play` has shown the result of a click, in a plan of one simulated
// minute: clicks.mjs CHROMIUM SIMULATOR. The reader clicks forty times on the way, and five times going back.
// Prints the milliseconds of each click as JSON.

import { launch } from "../console/tab.mjs";
import { Reader, serve } from "./reader.mjs";

const [chromium, simulator] = process.argv.slice(2);
const browser = await launch(chromium);
const reader = await Reader.of(browser, await serve(simulator));
const plan = reader.page.locator("#plan");
await plan.fill((await plan.inputValue()).replace(/duration_ms \d+/, "duration_ms 60000"));
await reader.act("Run the edited plan");

/** From the event to the frame after the one that shows the new run. */
const timeClick = (/** @type {string} */ id) => new Promise((resolve) => {
  const began = performance.now();
  new MutationObserver((_, observer) => {
    if (document.querySelector("main")?.ariaBusy === "true") return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - began)));
  }).observe(/** @type {Element} */ (document.querySelector("main")), { attributes: true });
  document.getElementById(id)?.click();
});

const BUTTONS = ["put", "transfer", "kill", "start", "get-all", "pause", "transfer", "power", "start", "get"];
/** @type {unknown[]} */
const times = [];

/** A person needs half a second at least to look at an answer and aim the next click. */
async function click(/** @type {number} */ at, /** @type {string} */ id) {
  await reader.goTo(at);
  await reader.page.waitForTimeout(500);
  times.push(await reader.page.evaluate(timeClick, id));
}

for (let i = 0; i < 40; ++i) {
  await reader.choose(1 + (Math.floor(i / 5) % 3));
  await click(1200 * (i + 1), BUTTONS[i % BUTTONS.length]);
}
for (const at of [40000, 30000, 20000, 10000, 100]) await click(at, "transfer");
console.log(JSON.stringify(times));
await browser.close();
