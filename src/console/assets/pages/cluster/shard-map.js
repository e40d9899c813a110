// All shards as a grid of links. It is one stop for the Tab key; the arrow keys move within it.

import { h } from "../../lib/dom.js";
import { bytes, list } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { muted } from "../../ui/elements.js";
import { withState } from "../../ui/state.js";
import { liveVoters } from "./health.js";

/** @import { Cluster, ClusterShard } from "../../api/types.js" */

const NODE_COLORS = 8;
const SIZE_STEPS = 4;

/** @param {number} id */
export const nodeColor = (id) => `color-${(id - 1) % NODE_COLORS}`;

/** @param {number} id */
export const nodeLabel = (id) => h("span.legend", { class: nodeColor(id) }, `Node ${id}`);

/**
 * @typedef {object} Coloring
 * @property {(shard: ClusterShard) => [classes: string, text: string | number]} cell
 * @property {[classes: string, label: string][]} legend
 */

/** @type {Record<string, (cluster: Cluster) => Coloring>} */
const COLORINGS = {
  leader: ({ nodes }) => ({
    cell: ({ leader }) => (leader ? [nodeColor(leader), leader] : ["bad", "!"]),
    legend: nodes.map(({ id, leaders }) => [nodeColor(id), `Node ${id} leads ${leaders}`]),
  }),
  copies: (cluster) => ({
    cell(shard) {
      const live = liveVoters(cluster, shard);
      if (live === shard.voters.length) return ["good", live];
      return [2 * live > shard.voters.length ? "warn" : "bad", live];
    },
    legend: [["good", "All copies up"], ["warn", "A majority up"], ["bad", "No majority"]],
  }),
  size({ shards }) {
    const largest = Math.max(1, ...shards.map((shard) => shard.bytes));
    return {
      cell: (shard) => [`size-${Math.ceil(SIZE_STEPS * shard.bytes / largest)}`, ""],
      legend: [["size-0", "Empty"], [`size-${SIZE_STEPS}`, `Up to ${bytes(largest)}`]],
    };
  },
};

/** @param {ClusterShard} shard */
const describe = ({ shard, leader, holders, bytes: size }) =>
  `Shard ${shard}: ${leader ? `led by node ${leader}` : "no leader"}, `
  + `copies on ${list(holders)}, ${bytes(size)}`;

/** @param {KeyboardEvent & { currentTarget: HTMLElement }} event */
function moveFocus(event) {
  const grid = event.currentTarget;
  const cells = [...grid.querySelectorAll("a")];
  const width = getComputedStyle(grid).gridTemplateColumns.split(" ").length;
  const at = cells.findIndex((cell) => cell === event.target);
  const next = {
    ArrowLeft: at - 1, ArrowRight: at + 1, ArrowUp: at - width, ArrowDown: at + width,
    Home: 0, End: cells.length - 1,
  }[event.key];
  if (next === undefined || event.altKey || event.metaKey) return;
  event.preventDefault();
  cells[next]?.focus();
}

/**
 * @param {Cluster} cluster
 * @param {string} coloring "leader", "copies" or "size"
 */
export function shardMap(cluster, coloring) {
  const { cell, legend } = COLORINGS[coloring](cluster);
  const moving = new Set(cluster.moving.map(({ shard }) => shard));
  return withState({ focused: 0, pointed: -1 }, ({ focused, pointed }, update) => h("div.card-body",
    h("div.shard-map", {
      role: "group",
      "aria-label": "Shards. Use the arrow keys to move.",
      onKeyDown: moveFocus,
      onPointerLeave: () => update({ pointed: -1 }),
    }, cluster.shards.map((shard, index) => {
      const [classes, text] = cell(shard);
      return h("a", {
        href: href(["log", shard.shard]),
        class: moving.has(shard.shard) ? `${classes} moving` : classes,
        tabindex: index === focused ? 0 : -1,
        "aria-label": describe(shard),
        onFocus: () => update({ focused: index, pointed: index }),
        onPointerEnter: () => update({ pointed: index }),
      }, text);
    })),
    h("div.spread.map-foot",
      h("div.row",
        legend.map(([classes, label]) => h("span.legend", { class: classes }, label)),
        moving.size > 0 && h("span.legend.moving", "Moving")),
      muted(pointed < 0 ? "Choose a shard to see its log." : describe(cluster.shards[pointed])))));
}
