// The latest slow requests of the cluster, and the steps of one on a common time axis.

import { get } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { capitalize, list, milliseconds, moment, plural } from "../../lib/format.js";
import { resultDialog } from "../../ui/dialog.js";
import { badge, body, button, card, empty, facts, muted, page } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";

/** @import { RequestStep, SlowRequest, SlowRequests } from "../../api/types.js" */

const SLOW_POLL_MS = 5000;

/** @param {number} microseconds */
const took = (microseconds) => milliseconds(microseconds / 1000);

/** @param {RequestStep} step */
const stepName = ({ name, depth, shard, node, error }) => h("div",
  { style: { paddingLeft: `${depth - 1}rem` } }, capitalize(name), " ",
  shard !== undefined && muted(`shard ${shard}`), node !== undefined && muted(`node ${node}`),
  error && h("div", badge("Failed", "bad"), " ", h("span.name", error)));

/** @param {SlowRequest} request */
function showSteps(request) {
  const { steps, attributes, dropped_steps: dropped } = request;
  /** @param {number} time */
  const percent = (time) => `${100 * time / Math.max(1, request.duration_us)}%`;
  /** @param {RequestStep} step */
  const bar = (step) => h("div.track.thin", {
    role: "img", "aria-label": `Begins after ${took(step.start_us)}`,
  }, h("span.bar", {
    class: step.error ? "bad" : `color-${(step.depth - 1) % 4}`,
    style: { left: percent(step.start_us), width: percent(step.duration_us) },
  }));
  resultDialog(`${request.name}: ${took(request.duration_us)}`,
    // Otherwise the focus would go to the table, and scroll the title away.
    h("div", { tabindex: -1, autofocus: true }, facts([
      ["Path", h("span.name", attributes["url.path"] ?? "–")],
      ["User", attributes["user.name"] ?? "–"],
      ["Trace", h("span.mono", request.trace_id)],
    ])),
    steps.length === 0
      ? muted("It has no recorded steps.")
      : table("Steps", steps, (step) => steps.indexOf(step), [
        ["Step", stepName, "main"],
        ["Took", (step) => took(step.duration_us), "number"],
        ["When", bar, "minor"],
      ]),
    dropped > 0 && muted(`${plural(dropped, "later step")} did not fit.`));
}

/** @param {SlowRequests} answer */
const requestList = ({ slow_ms: slow, nodes, requests }) => [
  requests.length === 0
    ? empty("good", "No slow requests", `No recorded request took ${slow} ms or longer.`)
    : table("Slow requests", requests, (it) => `${it.node} ${it.time_ms} ${it.duration_us}`, [
      ["Time", ({ time_ms: time }) => muted(moment(time)), "time minor"],
      ["Request", ({ name, attributes }) =>
        h("div", name, h("div.name.muted", attributes["url.path"])), "main"],
      ["Status", ({ status }) => status || "–", "number minor"],
      ["Node", ({ node }) => node, "number minor"],
      ["Took", (request) => took(request.duration_us), "number"],
      ["Steps", (request) => button("Show steps", () => showSteps(request))],
    ]),
  body(muted(`From the nodes that have answered: ${list(nodes)}.`)),
];

export const slowRequestsPage = () => page({
  title: "Slow requests",
  about: "Where the latest slow requests spent their time. A busy node records only a sample.",
}, card({}, load(() => get("/v1/slow-requests"), requestList, { every: SLOW_POLL_MS })));
