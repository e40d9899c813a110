// What a byte costs, the state of erasure coding and of packs, and the answering node's drives.

import { get, unless } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { bytes, capitalize, count, plural } from "../../lib/format.js";
import { badge, body, card, facts, meter, muted, notice, page, stack } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";
import { diskShare } from "./health.js";

/** @import { Coding, Drive, DriveList, Packing } from "../../api/types.js" */

const CAPACITY_POLL_MS = 5000;

/**
 * @param {number} number
 * @param {number} size
 */
const bodies = (number, size) => `${plural(number, "body", "bodies")}, ${bytes(size)}`;

/** @param {Coding} coding */
const cost = ({ cost_per_byte: each, object_bytes: objects, stored_bytes: stored }) =>
  (objects === 0 ? "–" : `${each.toFixed(2)}: ${bytes(objects)} take ${bytes(stored)}`);

/** @param {Required<Coding>} coding */
const codingCard = (coding) => card(
  { title: "Erasure coding", about: "Set it with the command drumlin admin coding." },
  body(stack(
    facts([
      ["Scheme", capitalize(coding.scheme)],
      ["Cost per byte", cost(coding)],
      ["Coded", bodies(coding.coded_bodies, coding.coded_bytes)],
      ["To convert", bodies(coding.backlog_bodies, coding.backlog_bytes)],
      ["Bodies that lack fragments", count(coding.degraded_bodies)],
      ["Fragments to rebuild or move", count(coding.fragments_to_restore)],
    ]),
    h("p", coding.notes.join(" ")),
    coding.uncounted_shards > 0 && h("p.muted",
      `The numbers of ${plural(coding.uncounted_shards, "shard")} are missing or outdated.`))));

/** @param {Required<Packing>} packing */
const packingCard = (packing) => card(
  { title: "Packs of small objects", about: "Set it with the command drumlin admin packing." },
  body(stack(
    facts([
      ["Packing", packing.enabled ? "On" : "Off"],
      ["Packed", bodies(packing.packed_bodies, packing.packed_bytes)],
      ["Packs", count(packing.packs)],
      ["Waste in packs", bytes(packing.waste_bytes)],
      ["To pack", bodies(packing.backlog_bodies, packing.backlog_bytes)],
    ]),
    h("p", packing.notes.join(" ")),
    packing.scanning_shards > 0 && h("p.muted",
      `The older objects of ${plural(packing.scanning_shards, "shard")} are not counted yet.`),
    packing.uncounted_shards > 0 && h("p.muted",
      `The numbers of ${plural(packing.uncounted_shards, "shard")} are missing or outdated.`))));

/** @param {Drive} drive */
const stateOf = ({ state }) => badge(
  capitalize(state), state === "active" ? "good" : state === "draining" ? "warn" : "bad");

/** @param {Drive} drive */
const spaceOf = (drive) => (drive.total_bytes === undefined ? muted("–") : h("div.amount",
  h("span", `${bytes(drive.free_bytes ?? 0)} free`, muted(` of ${bytes(drive.total_bytes)}`)),
  meter(diskShare(drive), `Used share of ${drive.path}`)));

/** @param {Drive[]} drives */
export const drivesTable = (drives) => table("Drives", drives, ({ id, path }) => id + path, [
  ["Path", ({ path, problem }) => [h("span.mono.name", path), problem && h("p.error", problem)],
    "main"],
  ["Id", ({ id, system }) => (system ? "System drive" : h("span.mono", id || "–")), "minor"],
  ["State", stateOf],
  ["Space", spaceOf, "number"],
]);

/** @param {DriveList} list */
const drivesCard = ({ node, drives }) => card(
  { title: `Drives of node ${node}`, about: "Those of other nodes are on their pages." },
  drivesTable(drives));

/** @returns {Promise<[Required<Coding>, Required<Packing>, DriveList | undefined]>} */
const fetchCapacity = () =>
  Promise.all([get("/v1/coding"), get("/v1/packing"), unless(get("/v1/drives"), 409)]);

export const capacityPage = () => page({ title: "Capacity" },
  load(fetchCapacity, ([coding, packing, drives]) => stack(
    coding.warnings.map((warning) =>
      notice(coding.unreadable_bodies > 0 ? "bad" : "warn", `${capitalize(warning)}.`)),
    drives?.warnings.map((warning) => notice("warn", `${capitalize(warning)}.`)),
    packing.problem !== "" && notice("warn", `Packing is held up: ${packing.problem}.`),
    codingCard(coding),
    packingCard(packing),
    drives && drivesCard(drives)), { every: CAPACITY_POLL_MS }));
