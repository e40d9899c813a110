// Runs scenarios for console_test.py. Both sides write one JSON value per line.
//
// Arguments: Chromium's path, and the URL of a node's API port. Environment: root's key, as for AWS
// clients. Input: { scenario, given }. Output: any number of { step }, which the test performs and
// acknowledges with a line, and then { result } or { error }.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { createInterface } from "node:readline";
import { launch, Tab } from "./tab.mjs";

/**
 * @typedef {object} Stage what a scenario works with
 * @property {Tab} tab in which root has signed in
 * @property {() => Promise<Tab>} newTab of another browser, where nobody has signed in
 * @property {Record<string, string>} given by the test
 * @property {(step: string) => Promise<void>} ask has the test do something outside the browser
 */

/** These are programs, which importing would run. */
const PROGRAMS = ["run.mjs", "first_page.mjs"];

/** @type {Record<string, (stage: Stage) => Promise<unknown>>} the exports of the other modules */
const SCENARIOS = {};
for (const file of readdirSync(new URL(".", import.meta.url))) {
  if (!file.endsWith(".mjs") || PROGRAMS.includes(file)) continue;
  for (const [name, scenario] of Object.entries(await import(`./${file}`))) {
    assert(!(name in SCENARIOS), `${file} exports "${name}", as another module does`);
    SCENARIOS[name] = scenario;
  }
}

const [chromium, api] = process.argv.slice(2);
const { AWS_ACCESS_KEY_ID: accessKey = "", AWS_SECRET_ACCESS_KEY: secretKey = "" } = process.env;
const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const browser = await launch(chromium);
/** @type {Tab | undefined} */
let rootTab;

/** @param {string} step */
async function ask(step) {
  console.log(JSON.stringify({ step }));
  await input.next();
}

/** @param {{ scenario: string, given: Stage["given"] }} order */
async function run({ scenario, given }) {
  const tab = rootTab ?? await Tab.open(browser, api);
  const tabs = [tab];
  const newTab = async () => tabs[tabs.push(await Tab.open(browser, api)) - 1];
  try {
    if (!rootTab) await tab.signIn([accessKey, secretKey]);
    rootTab = undefined;
    const result = await SCENARIOS[scenario]({ tab, newTab, given, ask });
    assert.deepEqual(tabs.flatMap(({ problems }) => problems), []);
    rootTab = tabs.shift();
    return { result: result ?? null };
  } catch (error) {
    const pages = await Promise.all(tabs.map(async ({ page, problems }) =>
      [page.url(), ...problems, await page.locator("body").ariaSnapshot()].join("\n")));
    return { error: [error instanceof Error ? error.stack : error, ...pages].join("\n\n") };
  } finally {
    for (const { page } of tabs) await page.context().close();
  }
}

for await (const line of input) console.log(JSON.stringify(await run(JSON.parse(line))));
await browser.close();
