// Measures how long a bucket's first page takes, from entering its address until its rows are shown.
//
//   node first_page.mjs CHROMIUM API_URL BUCKET     with the key in the environment, as for AWS clients

import { launch, Tab } from "./tab.mjs";

const ROUNDS = 9;

const [chromium, api, bucket] = process.argv.slice(2);
const { AWS_ACCESS_KEY_ID: accessKey = "", AWS_SECRET_ACCESS_KEY: secretKey = "" } = process.env;
const browser = await launch(chromium);
const first = await Tab.open(browser, api);
await first.signIn([accessKey, secretKey]);
const storageState = await first.page.context().storageState();
await first.page.close();

/**
 * Runs in the page.
 * @returns {Promise<number>} the time at which a frame with rows has been drawn
 */
const timeOfRows = () => new Promise((resolve) => {
  const look = () => {
    if (document.querySelector("tbody tr")) setTimeout(() => resolve(performance.now()));
    else requestAnimationFrame(look);
  };
  requestAnimationFrame(look);
});

/** @type {Record<string, number[]>} */
const times = { "with an empty cache": [], "from the list of buckets": [] };
for (let round = 0; round < ROUNDS; round++) {
  const tab = await Tab.open(browser, api, { storageState });
  await tab.page.goto(`${api}/console/#/buckets/${bucket}`);
  times["with an empty cache"].push(await tab.page.evaluate(timeOfRows));
  await tab.go("buckets");
  const start = await tab.page.evaluate((name) => new Promise((resolve) => {
    const now = performance.now();
    addEventListener("hashchange", () => setTimeout(() => resolve(now)), { once: true });
    location.hash = `#/buckets/${name}`;
  }), bucket);
  times["from the list of buckets"].push(await tab.page.evaluate(timeOfRows) - start);
  await tab.page.context().close();
}
for (const [name, all] of Object.entries(times)) {
  const sorted = all.map(Math.round).sort((a, b) => a - b);
  console.log(`${name}: median ${sorted[ROUNDS >> 1]} ms, slowest ${sorted.at(-1)} ms`);
}
await browser.close();
