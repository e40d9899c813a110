// Draws the steps of one transaction: a lane for each shard, on a common time axis.

import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { capitalize, milliseconds, plural } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { body, link, muted, notice } from "../../ui/elements.js";
import { table } from "../../ui/table.js";

/** @import { TransactionStep } from "../../api/types.js" */
/** @typedef {{ committed: boolean, message?: string, steps: TransactionStep[] }} Outcome */

/** @type {Record<string, string | undefined>} */
const COLORS = {
  write: "color-0", prepare: "color-1", decide: "color-0", finish: "color-3", forget: "neutral",
  fence: "color-2",
};

/** @type {Record<string, string | undefined>} by step and answer, or by answer alone */
const MEANINGS = {
  "write yes": "Writes everything at once: all keys are in this shard.",
  "prepare yes": "Locks its keys, and promises to commit if told so.",
  "decide yes": "Records the decision. The transaction is committed from this entry on.",
  "finish yes": "Writes its values and unlocks its keys.",
  "forget yes": "Drops the decision, which nobody needs any more.",
  "fence yes": "Will ignore the unanswered prepare, should it still arrive.",
  "fence already": "Had promised, and is now released.",
  "already": "Has an answer under this name already.",
  "locked": "Refuses: another transaction has locked a key.",
  "condition": "Refuses: a condition does not hold.",
  "given up": "Too late: the shards have given up on the coordinator.",
  "refused": "Refuses, for a reason outside the transaction.",
  "none": "Has not answered in time.",
};

/** @param {TransactionStep} step */
function meaning({ step, answer, commit, staged }) {
  if (answer === "yes" && staged) {
    return "Locks its keys and votes. With the last vote, the transaction is committed.";
  }
  if (answer === "yes" && commit === false) {
    return step === "decide" ? "Records the abort." : "Drops the new values and unlocks its keys.";
  }
  return MEANINGS[`${step} ${answer}`] ?? MEANINGS[answer] ?? answer;
}

/** @param {TransactionStep} step */
const colorOf = ({ step, answer }) => (answer === "yes" ? COLORS[step] : "bad");

/** @param {TransactionStep[]} steps */
function lanes(steps) {
  const end = Math.max(0.001, ...steps.map((step) => step.answered_ms));
  const shards = [...new Set(steps.map(({ shard }) => shard))].sort((a, b) => a - b);
  /** @param {number} time */
  const percent = (time) => `${100 * time / end}%`;
  /** @param {TransactionStep} step */
  const bar = (step) => h("span.bar", {
    class: colorOf(step),
    title: `${capitalize(step.step)}: ${meaning(step)}`,
    style: { left: percent(step.sent_ms), width: percent(step.answered_ms - step.sent_ms) },
  }, h("span", step.step));
  return h("div.timeline", { role: "img", "aria-label": "The steps of the table below, over time" },
    shards.map((shard, index) => h("div.lane",
      h("div", h("strong", `Shard ${shard}`), index === 0 && shards.length > 1 && muted("anchor")),
      h("div.track", steps.filter((step) => step.shard === shard).map(bar)))),
    h("div.lane", h("div"), h("div.axis",
      [0, 0.25, 0.5, 0.75, 1].map((share) => h("span", milliseconds(share * end))))));
}

/** @param {Outcome} outcome */
function summary({ committed, message, steps }) {
  if (!committed) return notice("warn", h("strong", "Aborted. "), capitalize(message ?? ""));
  const shards = new Set(steps.map(({ shard }) => shard)).size;
  const decision = steps.findLast(({ step }) => step === "decide" || step === "write");
  const attempt = Math.max(...steps.map((step) => step.attempt));
  const votes = steps.filter((step) => step.staged && step.attempt === attempt);
  if (votes.length > 0) {
    const last = Math.max(...votes.map((vote) => vote.answered_ms));
    return notice("good", h("strong", "Committed"),
      ` after ${milliseconds(last)}, by the last vote. `,
      `It spans ${plural(shards, "shard")}, which voted in one round.`);
  }
  return notice("good", h("strong", "Committed"),
    decision && ` after ${milliseconds(decision.answered_ms)}, by entry ${decision.entry} of shard `
      + `${decision.shard}`,
    shards > 1
      ? `. It spans ${plural(shards, "shard")}, so it took two phases.`
      : ". All keys are in one shard, so one entry was enough. Try other keys.");
}

/** @param {Outcome} outcome */
export function timeline(outcome) {
  const { steps } = outcome;
  const retried = steps.some(({ attempt }) => attempt > 1);
  return [
    body(h("div", { role: "status" }, summary(outcome)), steps.length > 0 && lanes(steps)),
    steps.length > 0 && table("Steps", steps, (step) => steps.indexOf(step), [
      ["Step", (step) => h("span.legend", { class: colorOf(step) },
        capitalize(step.step), retried && ` (attempt ${step.attempt})`)],
      ["Shard", ({ shard }) => (may("ViewStatus") ? link(shard, href(["log", shard])) : shard),
        "number"],
      ["Entry", ({ entry }) => entry ?? "–", "number minor"],
      ["Answered", (step) => milliseconds(step.answered_ms), "number minor"],
      ["What the shard does", meaning, "main"],
    ]),
  ];
}
