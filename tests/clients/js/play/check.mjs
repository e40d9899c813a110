// Uses the page of `drumlin-sim play` as a reader does: check.mjs CHROMIUM SIMULATOR [DIRECTORY]
// The directory gets a screenshot of each step of each lesson.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { launch } from "../console/tab.mjs";
import { Reader, serve } from "./reader.mjs";

/** @typedef {{ at: number, shows: string[], "shows without": string[] }} Step */
/** @typedef {{ name: string, steps: Step[] }} Lesson */

const [chromium, simulator, screenshots] = process.argv.slice(2);
const directory = mkdtempSync(`${tmpdir()}/drumlin-play-`);
const browser = await launch(chromium);
const url = await serve(simulator);
after(async () => {
  await browser.close();
  rmSync(directory, { recursive: true });
});

/** @param {string[]} words */
const run = (...words) => spawnSync(simulator, words, { encoding: "utf8" });

/**
 * @param {string} name
 * @param {(reader: Reader) => Promise<void>} steps
 * @param {() => string | Promise<string>} [address]
 */
function scenario(name, steps, address = () => url) {
  test(name, async () => {
    const reader = await Reader.of(browser, await address());
    await steps(reader);
    assert.deepEqual(reader.problems, []);
    await reader.page.context().close();
  });
}

/**
 * @param {Reader} reader
 * @returns {Promise<Lesson[]>}
 */
async function lessonsOf(reader) {
  const { lessons } = JSON.parse(await reader.page.locator("#setup").textContent() ?? "");
  assert.equal(lessons.length, 8);
  return lessons;
}

/**
 * Saves the plan, and replays the file.
 * @param {Reader} reader
 */
async function replaySaved(reader) {
  const [download] = await Promise.all([reader.page.waitForEvent("download"), reader.click("Save")]);
  const file = `${directory}/${download.suggestedFilename()}`;
  await download.saveAs(file);
  const replayed = run("replay", file);
  assert.equal(JSON.parse(replayed.stdout).trace_hash, await reader.text("hash"));
  return { code: replayed.status, plan: readFileSync(file, "utf8") };
}

/**
 * Goes through the steps, whose texts must be true of the run.
 * @param {Reader} reader
 * @param {Lesson} lesson
 * @param {boolean} without
 */
async function follow(reader, { name, steps }, without) {
  /** @type {{ at: number, words: string }[]} */
  const events = await reader.page.evaluate("happeningsOf(STEPS_OF.map((_, shard) => shard))");
  for (const [i, step] of steps.entries()) {
    const where = `${name}${without ? " without its rule" : ""}, step ${i + 1}`;
    if (i > 0) await reader.click("Next ›");
    assert.equal(await reader.text("now"), `${(step.at / 1e6).toFixed(6)} s`, where);
    const since = events.filter(({ at }) => at > (steps[i - 1]?.at ?? -1) && at <= step.at);
    for (const words of step[without ? "shows without" : "shows"])
      assert(since.some((event) => event.words.includes(words)), `${where} does not show "${words}"`);
    assert.deepEqual(await reader.clipped(), [], where);
    const path = `${screenshots}/${name}-${without ? "without-" : ""}${i + 1}.png`;
    if (screenshots) await reader.page.screenshot({ path });
  }
}

scenario("each lesson holds with its rule, and fails without it", async (reader) => {
  for (const [i, lesson] of (await lessonsOf(reader)).entries()) {
    for (const without of [false, true]) {
      await reader.openLesson("free");
      await reader.openLesson(lesson.name);
      await reader.switchRule(without);
      assert.match(await reader.text("verdict"), without ? /Violated: safety\// : /No violation/, lesson.name);
      await follow(reader, lesson, without);
      assert.equal((await replaySaved(reader)).code, without ? 10 : 0, lesson.name);
      if (!without) assert.doesNotMatch(await reader.text("requests"), /WRONG/);
      // These have all kinds of tables and marks between them.
      if (without && [2, 4].includes(i)) await reader.checkAccessibility();
    }
  }
});

scenario("each click adds a line, and the saved plan is that run", async (reader) => {
  await reader.goTo(500);
  await reader.choose(3);
  await reader.act("Transfer");
  await reader.goTo(540);
  await reader.see(/anna/, reader.page.locator("#transactions"));
  await reader.page.getByRole("button", { name: /^Hold: node 3 → node 1/ }).first().click();
  await reader.settled();
  await reader.checkAccessibility();
  const clicks = /** @type {const} */ ([
    [4000, 1, "Write"], [4500, 2, "Kill"], [5000, 2, "Start"], [8000, 1, "Cut link to 2"], [8500, 1, "Heal link to 2"],
    [9000, 3, "Cut power"], [9500, 3, "Start"], [12000, 1, "Pause 3 s"], [16000, 2, "Stall disk 3 s"],
    [20000, 2, "Damage disk"], [21000, 2, "Lose disk"], [22000, 2, "Replace disk"], [31000, 1, "Add a node"],
    [40000, 4, "Read"], [41000, 4, "Read all"],
  ]);
  for (const [ms, node, button] of clicks) {
    await reader.goTo(ms);
    await reader.choose(node);
    await reader.act(button);
  }
  await reader.goTo(42000);
  assert.match(await reader.text("requests"), /anna = 10, bill = 110, cleo = 100/);
  assert.deepEqual(await reader.clipped(), []);
  if (screenshots) await reader.page.screenshot({ path: `${screenshots}/free.png`, fullPage: true });
  const { code, plan } = await replaySaved(reader);
  assert.equal(code, 0);
  assert.equal(plan.match(/^at /gm)?.length, 3 + clicks.length);
});

scenario("an action in the past changes only what follows it", async (reader) => {
  await reader.goTo(3000);
  await reader.act("Write");
  await reader.goTo(3500);
  const hash = await reader.text("hash");
  assert.match(await reader.text("requests"), /done: anna = 10/);
  await reader.goTo(2000);
  const past = "JSON.stringify([SENT.at, STEPS.at].map((times) => [...times].filter((at) => at <= 2e6)))";
  const before = await reader.page.evaluate(past);
  await reader.act("Kill");
  assert.equal(await reader.page.evaluate(past), before);
  await reader.goTo(3500);
  assert.match(await reader.text("requests"), /not sent/);
  await reader.act("Undo");
  assert.equal(await reader.text("hash"), hash);
});

scenario("the keyboard is enough", async (reader) => {
  const { page } = reader;
  /** @type {(name: string, step?: "Shift+Tab") => Promise<void>} */
  const press = async (name, step) => {
    await reader.press(page.getByRole("button", { name, exact: true }), "Enter", step);
    await reader.settled();
  };
  await reader.press(page.getByRole("link", { name: /An election/ }), "Enter");
  await reader.see("step 1 of");
  await reader.settled();
  await press("Next ›");
  await press("Code: Raft::commit_by_majority()");
  assert.match(await reader.dialog.innerText(), /replication\.cpp, line \d+[^]*quorum_index/);
  await page.keyboard.press("Escape");
  await reader.press(page.getByLabel("Switch the rule off"), "Space");
  await reader.see("Violated");
  await reader.press(page.getByRole("radio", { name: "1" }), "ArrowRight");
  await press("Cut link to 3");
  await page.keyboard.press("Enter");
  await reader.settled();
  assert.match(await page.locator("#plan").inputValue(), /cut 2 3\nat [\d.]+ heal 2 3\n/);
  const now = await reader.text("now");
  await press("Step ›");
  await press("‹ Step back", "Shift+Tab");
  assert.equal(await reader.text("now"), now);
  await press("Play");
  await page.locator("#now", { hasNotText: now }).waitFor();
  await page.keyboard.press("Enter");
  assert.equal(await reader.text("play"), "Play");
});

scenario("a wrong plan is refused, and the last run stays", async (reader) => {
  const hash = await reader.text("hash");
  await reader.page.locator("#plan").fill("drumlin-plan 1\nat 5 <b>kill</b> 1\n");
  await reader.act("Run the edited plan");
  assert.match(await reader.text("error"), /line 2: "<b>kill<\/b>" is no action/);
  assert.equal(await reader.text("hash"), hash);
  await reader.act("Start again", "Lose disk");
  await reader.choose(2);
  await reader.act("Lose disk");
  assert.match(await reader.text("verdict"), /more than can be survived/);
});

scenario("no click and no typed line is lost", async (reader) => {
  const plan = reader.page.locator("#plan");
  await plan.fill(`${await plan.inputValue()}at 50 get 2 bill\n`);
  await reader.act("Write");
  // The fifth node is one too many.
  await reader.page.evaluate(() => [1, 2, 3, 4, 5].forEach(() => document.getElementById("add")?.click()));
  await reader.see("at most 7 nodes");
  await reader.settled();
  await reader.page.reload();
  await reader.settled();
  assert.match(await plan.inputValue(), /get 2 bill\nat [\d.]+ put 1 anna 10\n(at [\d.]+ add\n){4}$/);
});

scenario("the plan of a seed can be watched", async (reader) => {
  await reader.see("you can only watch it");
  await reader.goTo(2000);
  await reader.click("Step ›");
  assert.match(await reader.text("replicas"), /leader/);
  await replaySaved(reader);
}, () => {
  const plan = `${directory}/seed.plan`;
  run("run", "--seed", "3", "--duration", "3", "--set", "ops=30", "--set", "shards=8", "--emit-plan", plan);
  return serve(simulator, [plan]);
});

scenario("the recorded lessons need no server", async (reader) => {
  assert(await reader.page.getByRole("button", { name: "Kill" }).isHidden());
  for (const lesson of await lessonsOf(reader)) {
    await reader.openLesson(lesson.name);
    assert.match(await reader.text("verdict"), /No violation/);
    await reader.switchRule(true);
    assert.match(await reader.text("verdict"), /Violated/);
  }
}, () => {
  assert.equal(run("play", "--record", `${directory}/lessons.html`).status, 0);
  return pathToFileURL(`${directory}/lessons.html`).href;
});

test("explain shows the cluster with the same views", async () => {
  const file = `${directory}/explained.html`;
  assert.equal(run("explain", "dead-coordinator", "--without", "ask-the-anchor", "-o", file).status, 10);
  const reader = new Reader(await browser.newPage(), "");
  await reader.page.goto(pathToFileURL(file).href);
  assert.match(await reader.text("verdict"), /two_phase/);
  assert.match(await reader.text("transactions"), /committed[^]*aborted/);
  assert.match(await reader.page.locator("#cluster").textContent() ?? "", /no power/);
  assert.deepEqual(reader.problems, []);
});
