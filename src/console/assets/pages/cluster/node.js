// One node: its process, drives, conditions and events.

import { ApiError, get, path } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { bytes, count, duration, messageOf, plural } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import {
  body, card, columns, facts, meter, muted, notice, page, stack,
} from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { drivesTable } from "./capacity.js";
import { recentEventsCard } from "./events.js";
import { conditionBanner, nodeState, sizesKnown } from "./health.js";
import { CLUSTER_POLL_MS, fetchCluster } from "./overview.js";

/** @import { Cluster, ClusterNode, Health, NodeDescription } from "../../api/types.js" */

const SHOWN_EVENTS = 15;

/**
 * @param {string} used
 * @param {string} limit
 * @param {number} share
 * @param {string} label
 */
const amount = (used, limit, share, label) =>
  h("div.amount", h("span", used, muted(` of ${limit}`)), meter(share, label));

/**
 * @param {NodeDescription} now
 * @param {NodeDescription | undefined} before the previous answer
 */
function cpuOf({ cpu_s: cpu, uptime_s: uptime, cores = 1 }, before) {
  if (cpu === undefined) return "–";
  if (before?.cpu_s === undefined || before.uptime_s >= uptime || before.cpu_s > cpu) {
    return muted("Measuring…");
  }
  const used = (cpu - before.cpu_s) / (uptime - before.uptime_s);
  return amount(used.toFixed(2), plural(cores, "core"), used / cores, "Used share of the CPU");
}

/** @param {NodeDescription} details */
function memoryOf({ memory_bytes: used, usable_memory_bytes: limit }) {
  if (used === undefined) return "–";
  return limit
    ? amount(bytes(used), bytes(limit), used / limit, "Used share of the memory")
    : bytes(used);
}

/**
 * @param {Cluster} cluster
 * @param {ClusterNode} node
 * @param {boolean} stale
 */
function membershipCard(cluster, node, stale) {
  /** @param {string} text ":0" if the configuration does not name it */
  const address = (text) => (text === ":0" ? "–" : h("span.mono", text));
  return card({ title: "In the cluster" }, body(facts([
    ["State", nodeState(node, stale)],
    ["Zone", node.zone || "–"],
    node.drive ? ["Drive", h("span.mono", node.drive)] : ["Host", node.host || "–"],
    ["Replicas", `${count(node.replicas)}, of which it leads ${count(node.leaders)}`],
    ["Stored", sizesKnown(cluster.shards) ? bytes(node.bytes) : "–"],
    ["S3", address(node.s3)],
    ["API", address(node.api)],
    ["Peer", address(node.peer)],
  ])));
}

/** @param {string} id */
export function nodePage(id) {
  /** @type {NodeDescription | undefined} */
  let latest;
  const fetch = async () => {
    /** @type {[Cluster, Health, NodeDescription | Error]} */
    const [cluster, health, details] = await Promise.all([
      fetchCluster(), get("/v1/health"), get(path`/v1/cluster/nodes/${id}`).catch((error) => error),
    ]);
    const node = cluster.nodes.find((each) => String(each.id) === id);
    if (!node) throw new ApiError(404, "NotFound", `This cluster has no node ${id}.`);
    const before = latest;
    latest = details instanceof Error ? undefined : details;
    const conditions = health.conditions.filter(({ nodes }) => nodes.includes(node.id));
    return { cluster, node, conditions, details, before };
  };
  return page({ title: `Node ${id}`, trail: [["Nodes", href(["nodes"])]] },
    load(fetch, ({ cluster, node, conditions, details, before }, stale) => stack(
      h("div.stack", { key: "conditions" }, conditions.map(conditionBanner)),
      columns(
        card({ title: "Process" }, body(details instanceof Error
          ? notice("warn", `${messageOf(details)}.`)
          : facts([
            ["Version", details.version],
            ["Uptime", duration(details.uptime_s)],
            ["Engine", details.engine],
            ["CPU", cpuOf(details, before)],
            ["Memory", memoryOf(details)],
          ]))),
        membershipCard(cluster, node, stale)),
      !(details instanceof Error) && details.drives.length > 0
        && card({ title: "Drives" }, drivesTable(details.drives)),
      recentEventsCard((events) => events
        .filter(({ nodes, text }) => nodes.includes(node.id) || text.startsWith(`node ${id} `))
        .slice(0, SHOWN_EVENTS))), { every: CLUSTER_POLL_MS }));
}
