// The nodes with their zones and disks, and how they join and leave.

import { path, post, request } from "../../api/http.js";
import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { bytes, capitalize, count, duration, plural } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { copyField } from "../../ui/copy.js";
import { confirmDialog, formDialog, resultDialog } from "../../ui/dialog.js";
import { button, link, meter, muted, notice, page, row, stack } from "../../ui/elements.js";
import { select } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";
import { act } from "../../ui/toast.js";
import { diskShare, isEmpty, movesLeft, nodeState, sizesKnown } from "./health.js";
import { nodePage } from "./node.js";
import { CLUSTER_POLL_MS, fetchCluster } from "./overview.js";
import { nodeLabel } from "./shard-map.js";

/** @import { Cluster, ClusterNode } from "../../api/types.js" */

function addNode() {
  formDialog({
    title: "Add node",
    fields: [
      h("p", "A token admits one node. That node receives the cluster's secret and root's keys."),
      select("Token valid for", "lifetime",
        [[3600, "1 hour"], [86400, "1 day"], [604800, "7 days"]]),
    ],
    action: "Create token",
    async run({ lifetime }) {
      const answer = await post("/v1/cluster/tokens", { query: { lifetime } });
      return () => resultDialog("Add node",
        h("p", `Run this on the new machine within ${duration(answer.lifetime_s)}, with an empty `
          + "DIRECTORY and an ADDRESS that all nodes can reach. Replicas then move to it."),
        copyField("Command", `drumlin server --join ${answer.join} --token ${answer.token} `
          + "--data DIRECTORY --listen ADDRESS"));
    },
  });
}

/** @param {ClusterNode} node */
function nodeActions(node) {
  const { id, state, replicas } = node;
  const url = path`/v1/cluster/nodes/${id}`;
  const small = /** @type {const} */ ({ kind: "small", about: `node ${id}` });
  const drain = () => confirmDialog({
    title: `Drain node ${id}`,
    text: `Its ${plural(replicas, "replica")} will move to other nodes. It keeps serving clients, `
      + "and you can undo the drain.",
    action: "Drain",
    done: "The drain has begun.",
    run: () => request("POST", `${url}/drain`),
  });
  const remove = () => confirmDialog({
    title: `Remove node ${id}`,
    text: "The node stops, and can never return with this disk. Wipe the disk afterwards: "
      + "it holds the cluster's secret.",
    action: "Remove",
    done: "Node removed.",
    run: () => request("DELETE", url),
  });
  const resume = () => act(() => request("POST", `${url}/resume`), "The drain is undone.");
  return may("ManageCluster") && row(
    state === "draining" ? button("Resume", resume, small) : button("Drain", drain, small),
    state !== "active" && isEmpty(node) && button("Remove", remove, small));
}

/** @param {ClusterNode} node */
const diskOf = (node) => (node.total_bytes === undefined ? muted("–") : h("div.amount",
  h("span", `${bytes(node.free_bytes ?? 0)} free`, muted(` of ${bytes(node.total_bytes)}`)),
  meter(diskShare(node), `Used share of the disk of node ${node.id}`),
  node.system_total_bytes !== undefined && h("span",
    `System drive: ${bytes(node.system_free_bytes ?? 0)} free`,
    muted(` of ${bytes(node.system_total_bytes)}`))));

/**
 * @param {Cluster} cluster
 * @param {boolean} stale
 */
const nodesView = (cluster, stale) => stack(
  cluster.warnings.map((warning) => notice("warn", `${capitalize(warning)}.`)),
  cluster.moves_left > 0
    && notice("info", `${movesLeft(cluster)}. `, link("Show the moves", href(["shards"]))),
  h("section.card", table("Nodes", cluster.nodes, ({ id }) => id, [
    ["Node", ({ id }) => h("a.item", { href: href(["nodes", id]) }, nodeLabel(id))],
    ["State", (node) => nodeState(node, stale)],
    [cluster.nodes.some(({ host }) => host) ? "Zone, host" : "Zone",
      ({ zone, host }) => [zone, host].filter(Boolean).join(", ") || muted("–"), "minor"],
    cluster.nodes.some(({ drive }) => drive)
      ? ["Drive", ({ drive }) => h("span.mono", drive ?? "–")]
      : ["Peer address", ({ peer }) => h("span.mono", peer), "minor"],
    ["Replicas", ({ replicas }) => count(replicas), "number minor"],
    ["Slots", ({ slots }) => (cluster.coding ? count(slots) : muted("–")), "number minor"],
    ["Leads", ({ leaders }) => count(leaders), "number minor"],
    ["Stored", (node) => (sizesKnown(cluster.shards) ? bytes(node.bytes) : muted("–")),
      "number minor"],
    ["Disk", diskOf, "number"],
    ["Actions", nodeActions, "actions"],
  ])));

const nodesPage = () => page({
  title: "Nodes",
  about: "Nodes join and leave while clients continue.",
  actions: may("ManageCluster") && button("Add node", addNode, { icon: "plus", kind: "primary" }),
}, load(fetchCluster, nodesView, { every: CLUSTER_POLL_MS }));

/** @param {import("../../lib/router.js").Route} route */
export const nodesSection = ({ path: [id] }) => (id === undefined ? nodesPage() : nodePage(id));
