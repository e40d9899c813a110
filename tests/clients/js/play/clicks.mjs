// Measures how soon the page of `drumlin-sim play` has shown the result of a click, in a plan of one simulated
// minute: clicks.mjs CHROMIUM SIMULATOR. Prints the milliseconds of each click as JSON.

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
const times = [];
for (let i = 0; i < 40; ++i) {
  await reader.goTo(1200 * (i + 1));
  await reader.choose(1 + (Math.floor(i / 5) % 3));
  times.push(await reader.page.evaluate(timeClick, BUTTONS[i % BUTTONS.length]));
}
console.log(JSON.stringify(times));
await browser.close();
