// Sums up the cluster's health in one sentence, with the remedy. The worst finding wins.

import { bytes, capitalize, count, duration, list, plural } from "../../lib/format.js";

/** @import { Cluster, ClusterNode, Drive, Shard, Status } from "../../api/types.js" */
/** @import { Tone } from "../../ui/elements.js" */

/** @typedef {{ tone: Tone, sentence: string, remedy: string }} Health */

const CLOCK_TOLERANCE_S = 0.5;
const NEARLY_FULL = 0.9;

/** @param {number[]} ids */
const nodes = (ids) => `${ids.length === 1 ? "node" : "nodes"} ${list(ids)}`;

/** @param {number[]} ids */
const areDown = (ids) => `${nodes(ids)} ${ids.length === 1 ? "is" : "are"} down`;

/** @param {number} bodies */
const lostRedundancy = (bodies) =>
  `${plural(bodies, "coded body has", "coded bodies have")} lost redundancy.`;

/** @param {ClusterNode | Drive} disk its used share, or 0 if that is unknown */
export const diskShare = ({ free_bytes: free = 0, total_bytes: total }) =>
  (total ? 1 - free / total : 0);

/**
 * @param {Cluster} cluster
 * @param {Shard} shard
 */
export const liveVoters = (cluster, { voters }) =>
  voters.filter((id) => cluster.nodes.some((node) => node.id === id && node.up)).length;

/** @param {ClusterNode} node */
export const isEmpty = ({ replicas, slots }) => replicas === 0 && !slots;

/** @param {Shard[]} shards only their leaders report their sizes */
export const sizesKnown = (shards) => shards.every(({ leader }) => leader);

/** @param {Cluster} cluster */
export function movesLeft({ moves_left: moves, bytes_left: left, seconds_left: seconds }) {
  const time = seconds ? `, about ${duration(seconds)}` : "";
  return `${plural(moves, "shard")} to move, ${bytes(left)} to copy${time}`;
}

/**
 * @param {Cluster} cluster
 * @returns {Health | undefined}
 */
function availability(cluster) {
  const down = cluster.nodes.filter(({ up }) => !up).map(({ id }) => id);
  const them = down.length === 1 ? "it" : "them";
  const lost = cluster.shards.filter(
    (shard) => 2 * liveVoters(cluster, shard) <= shard.voters.length).length;
  const leaderless = cluster.shards.filter(({ leader }) => !leader).length;
  if (lost > 0 && down.length > 0) {
    return {
      tone: "bad",
      sentence: `${count(lost)} of ${plural(cluster.shards.length, "shard")} cannot serve, `
        + `because ${areDown(down)}.`,
      remedy: `Start ${them}: a shard needs a majority of its copies for reads and writes.`,
    };
  }
  const { unreadable_bodies: unreadable = 0, degraded_bodies: degraded = 0 } = cluster.coding ?? {};
  if (unreadable > 0) {
    return {
      tone: "bad",
      sentence: `${plural(unreadable, "coded body has", "coded bodies have")} too few fragments, `
        + "and cannot be read.",
      remedy: "Bring back the nodes and drives that are missing.",
    };
  }
  if (down.length > 0) {
    return {
      tone: "warn",
      sentence: `${capitalize(areDown(down))}, but every shard still has a majority.`
        + (degraded > 0 ? ` ${lostRedundancy(degraded)}` : ""),
      remedy: `Start ${them}, or check the network. If a machine is lost, add a new node and drain `
        + "the old one.",
    };
  }
  return leaderless === 0 ? undefined : {
    tone: "warn",
    sentence: `${plural(leaderless, "shard is", "shards are")} electing a leader.`,
    remedy: "This takes seconds. If it lasts, check that the nodes reach each other's peer ports.",
  };
}

/**
 * @param {Status} status of the node that serves the console
 * @param {Cluster} cluster
 * @returns {Health | undefined}
 */
function machines({ node, disk, damaged_store: damage, clock }, cluster) {
  if (disk && disk.state !== "ok") {
    return {
      tone: "bad",
      sentence: `The disk of node ${node} is ${disk.state}.`,
      remedy: "Enlarge the file system, delete objects, or add a node.",
    };
  }
  if (damage) {
    return {
      tone: "warn",
      sentence: `Node ${node} has set a damaged store aside: ${damage}.`,
      remedy: "Keep all nodes running while it is rebuilt, and check the disk.",
    };
  }
  const full = cluster.nodes.filter((each) => diskShare(each) >= NEARLY_FULL).map(({ id }) => id);
  if (full.length > 0) {
    return {
      tone: "warn",
      sentence: `Less than a tenth of the disk is free on ${nodes(full)}.`,
      remedy: "Enlarge the file system, delete objects, or add a node.",
    };
  }
  const offset = Math.abs(clock?.offset_s ?? 0);
  return offset <= CLOCK_TOLERANCE_S ? undefined : {
    tone: "warn",
    sentence: `The clock of node ${node} is ${offset.toFixed(1)} s off.`,
    remedy: "Check NTP on that machine.",
  };
}

/**
 * @param {Cluster} cluster
 * @returns {Health | undefined}
 */
function redundancy({ nodes: all, coding }) {
  const short = all.filter((node) => node.unusable_drives).map(({ id }) => id);
  if (short.length > 0) {
    return {
      tone: "warn",
      sentence: `Drives of ${nodes(short)} are not in use.`,
      remedy: "There, the page Capacity or drumlin admin drive list says why, and what to do.",
    };
  }
  return !coding?.degraded_bodies ? undefined : {
    tone: "warn",
    sentence: lostRedundancy(coding.degraded_bodies),
    remedy: "Keep all nodes running while the fragments are rebuilt.",
  };
}

/**
 * @param {Cluster} cluster
 * @returns {Health}
 */
function placement(cluster) {
  const { nodes: all, shards, copies, warnings } = cluster;
  if (cluster.moves_left > 0) {
    return {
      tone: "info",
      sentence: `The cluster is healthy and has ${movesLeft(cluster)}.`,
      remedy: "Nothing to do. Clients are served meanwhile.",
    };
  }
  const drained = all.filter((node) => node.state === "draining" && isEmpty(node));
  if (drained.length > 0) {
    return {
      tone: "info",
      sentence: `The cluster is healthy, and the drain of ${nodes(drained.map(({ id }) => id))} `
        + "is complete.",
      remedy: "Take what is drained out of the load balancer, then remove it under Nodes.",
    };
  }
  if (warnings.length > 0) {
    return {
      tone: "warn",
      sentence: "All shards serve, but their placement needs attention.",
      remedy: warnings.map((warning) => `${capitalize(warning)}.`).join(" "),
    };
  }
  const spare = Math.floor((Math.min(...shards.map(({ voters }) => voters.length)) - 1) / 2);
  return {
    tone: "good",
    sentence: `The cluster is healthy: ${all.length === 1 ? "its node is" : "all nodes are"} up, `
      + `and all ${count(shards.length)} shards have a leader.`,
    remedy: spare > 0
      ? `Nothing to do. With ${copies} copies, it keeps serving if any `
        + `${spare === 1 ? "one node fails" : `${spare} nodes fail`}.`
        + (cluster.coding?.coded_bodies ? " See Capacity for what coded bodies survive." : "")
      : "It cannot lose a node. That takes three nodes and three copies.",
  };
}

/**
 * @param {Status} status
 * @param {Cluster | undefined} cluster undefined if the node could not describe the cluster
 * @returns {Health}
 */
export function assessHealth(status, cluster) {
  const found = cluster
    && (availability(cluster) ?? machines(status, cluster) ?? redundancy(cluster));
  if (found) return found;
  if (cluster && status.ready) return placement(cluster);
  const silent = status.members.filter(({ connected }) => !connected).map(({ id }) => id);
  return {
    tone: "bad",
    sentence: status.ready
      ? `Node ${status.node} cannot get the state of the cluster.`
      : `Node ${status.node} is not ready: ${status.why_not_ready}.`,
    remedy: silent.length > 0
      ? `Start ${nodes(silent)}, or check the network.`
      : "If this lasts, read the node's log.",
  };
}
