// The map of all shards, the moves of their replicas, and the settings that cause moves.

import { post, request } from "../../api/http.js";
import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { bytes, count, list } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { formDialog } from "../../ui/dialog.js";
import {
  badge, body, button, card, empty, facts, link, muted, page, segmented, stack,
} from "../../ui/elements.js";
import { numberField, select } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { withState } from "../../ui/state.js";
import { table } from "../../ui/table.js";
import { act } from "../../ui/toast.js";
import { movesLeft } from "./health.js";
import { CLUSTER_POLL_MS, fetchCluster } from "./overview.js";
import { shardMap } from "./shard-map.js";

/** @import { Cluster } from "../../api/types.js" */
/** @import { Child } from "../../lib/dom.js" */

const SHOWN_MOVES = 20;

/** @param {Cluster} cluster */
function moveReplica({ nodes, shards }) {
  /** @type {[number, string][]} */
  const choices = nodes.map(({ id }) => [id, `Node ${id}`]);
  formDialog({
    title: "Move a replica",
    fields: [
      h("p", "The old replica is deleted once the new one is complete."),
      numberField("Shard", "shard", { min: 0, max: shards.length - 1, required: true }),
      h("div.pair",
        select("From", "from", choices), select("To", "to", choices, { value: nodes.at(-1)?.id })),
    ],
    action: "Move",
    done: "The move has begun.",
    run: (query) => request("POST", "/v1/cluster/moves", { query }),
  });
}

/** @param {Cluster} cluster */
function changeCopies({ replicas }) {
  formDialog({
    title: "Copies of each shard",
    fields: numberField("Copies", "count", {
      value: replicas,
      required: true,
      hint: "Three copies survive the loss of one node, and five of two. One survives none.",
    }),
    action: "Save",
    done: "Number of copies saved.",
    run: (query) => request("POST", "/v1/cluster/replicas", { query }),
  });
}

async function startBalancing() {
  /** @type {Cluster} */
  const { planned } = await post("/v1/cluster/balance", { query: { "dry-run": "" } });
  const size = planned.reduce((sum, move) => sum + move.bytes, 0);
  formDialog({
    title: "Turn on balancing",
    fields: h("p", "Balancing spreads replicas over zones and evens out the disks. ",
      planned.length === 0
        ? "Nothing needs to move now."
        : `Shards that would move now: ${count(planned.length)}, with ${bytes(size)}.`),
    action: "Turn on",
    done: "Balancing is on.",
    run: () => request("POST", "/v1/cluster/balance"),
  });
}

const stopBalancing = () => request("POST", "/v1/cluster/balance", { query: { off: "" } });

/** @param {Cluster} cluster */
function placementCard(cluster) {
  const { copies, replicas, balance } = cluster;
  /** @type {(label: string, about: string, action: () => unknown) => Child} */
  const offer = (label, about, action) =>
    may("ManageCluster") && button(label, action, { kind: "small", about });
  return card({ title: "Placement" }, body(facts([
    ["Copies", h("div.spread",
      copies === replicas ? copies : `${copies} of ${replicas} wanted`,
      offer("Change", "copies", () => changeCopies(cluster)))],
    ["Balancing", h("div.spread",
      balance ? badge("On", "good") : badge("Off"),
      balance
        ? offer("Turn off", "balancing", () => act(stopBalancing, "Balancing is off."))
        : offer("Turn on", "balancing", () => act(startBalancing)))],
  ])));
}

/** @param {Cluster} cluster */
function movesCard(cluster) {
  const moves = [
    ...cluster.moving.map((move) => ({ ...move, running: true })),
    ...cluster.planned.map((move) => ({ ...move, running: false })),
  ];
  return card({
    title: "Moves",
    about: cluster.moves_left > 0 && `${movesLeft(cluster)}.`,
    actions: may("ManageCluster")
      && button("Move a replica", () => moveReplica(cluster), { kind: "small" }),
  }, moves.length === 0 ? empty("good", "Nothing is moving") : [
    table("Moves", moves.slice(0, SHOWN_MOVES), ({ shard, running }) => `${shard} ${running}`, [
      ["Shard", ({ shard }) => link(`Shard ${shard}`, href(["log", shard]))],
      ["State", ({ running }) => (running ? badge("Moving", "info") : badge("Planned"))],
      ["From nodes", ({ from }) => list(from)],
      ["To nodes", ({ to }) => list(to)],
      ["To copy", (move) => bytes(move.bytes), "number minor"],
    ]),
    moves.length > SHOWN_MOVES && body(muted(`and ${count(moves.length - SHOWN_MOVES)} more`)),
  ]);
}

/** @param {Cluster} cluster */
const mapCard = (cluster) => withState({ coloring: "leader" }, ({ coloring }, update) => card({
  title: "Map",
  actions: segmented("Color by", [["leader", "Leader"], ["copies", "Copies"], ["size", "Size"]],
    coloring, (chosen) => update({ coloring: chosen })),
}, shardMap(cluster, coloring)));

export const shardsPage = () => page({
  title: "Shards",
  about: "Every key belongs to one shard, and every shard is a Raft group with its own leader.",
}, load(fetchCluster, (cluster) => stack(
  mapCard(cluster),
  h("div.columns.with-aside", movesCard(cluster), placementCard(cluster)),
), { every: CLUSTER_POLL_MS }));
