// Shows the cluster's conditions, which the nodes judge, and has helpers for the cluster's pages.

import { h } from "../../lib/dom.js";
import { bytes, capitalize, duration, list, plural } from "../../lib/format.js";
import { badge, row } from "../../ui/elements.js";
import { icon } from "../../ui/icons.js";

/** @import { Cluster, ClusterNode, Drive, ClusterShard } from "../../api/types.js" */
/** @import { Health, HealthCondition } from "../../api/types.js" */
/** @import { Tone } from "../../ui/elements.js" */

/** @type {Record<string, Tone>} */
export const TONES = { critical: "bad", warning: "warn", notice: "info" };

/** @param {ClusterNode | Drive} disk its used share, or 0 if that is unknown */
export const diskShare = ({ free_bytes: free = 0, total_bytes: total }) =>
  (total ? 1 - free / total : 0);

/**
 * @param {Cluster} cluster
 * @param {ClusterShard} shard
 */
export const liveVoters = (cluster, { voters }) =>
  voters.filter((id) => cluster.nodes.some((node) => node.id === id && node.up)).length;

/** @param {ClusterNode} node */
export const isEmpty = ({ replicas, slots }) => replicas === 0 && !slots;

/**
 * @param {ClusterNode} node
 * @param {boolean} stale
 */
export const nodeState = (node, stale) => row(
  stale ? badge("Unknown") : badge(node.up ? "Up" : "Down", node.up ? "good" : "bad"),
  node.state !== "active" && badge(
    node.state === "draining" && isEmpty(node) ? "Drained" : capitalize(node.state), "warn"));

/** @param {number[]} nodes */
export const nodeNames = (nodes) => `${nodes.length === 1 ? "Node" : "Nodes"} ${list(nodes)}`;

/** @param {ClusterShard[]} shards only their leaders report their sizes */
export const sizesKnown = (shards) => shards.every(({ leader }) => leader);

/** @param {Cluster} cluster */
export function movesLeft({ moves_left: moves, bytes_left: left, seconds_left: seconds }) {
  const time = seconds ? `, about ${duration(seconds)}` : "";
  return `${plural(moves, "shard")} to move, ${bytes(left)} to copy${time}`;
}

/**
 * @param {string} text with commands in backticks
 */
export const sentence = (text) => `${capitalize(text)}.`.split("`")
  .map((part, index) => (index % 2 === 1 ? h("code", part) : part));

/** @param {HealthCondition} condition */
export function conditionBanner({ id, severity, nodes, cause, effect, next, not_ready: notReady }) {
  const tone = TONES[severity] ?? "warn";
  const who = nodeNames(nodes);
  return h("div.health", { key: `${id} ${who} ${cause}`, class: tone }, icon(tone), h("div",
    h("strong", sentence(cause)),
    h("p", `${who}${notReady ? ", not ready" : ""}. Clients notice: ${effect}.`),
    h("p", sentence(next))));
}

/** @param {Health} health the most severe condition comes first */
export const healthBanners = ({ healthy, conditions, nodes }) =>
  h("div.stack", { key: "health", role: "status" },
    healthy && h("div.health", { key: "healthy", class: "good" }, icon("good"), h("div",
      h("strong", "The cluster is healthy."),
      h("p", `${plural(nodes.length, "node was", "nodes were")} checked: every request can be `
        + "served, and all data has its copies."))),
    conditions.map(conditionBanner));
