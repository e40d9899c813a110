// The remotes, on the overview. docs/REMOTES.md explains them.

import { get, unless } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { bytes, capitalize, count, duration, plural } from "../../lib/format.js";
import { badge, card, muted } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";

/** @import { Remote, RemoteList } from "../../api/types.js" */

/** Each answer takes a query of every shard. */
const POLL_MS = 10000;

/** @type {Record<string, string | undefined>} */
const KINDS = { bucket: "Bucket", tier: "Tier", kafka: "Kafka", nats: "NATS" };

/** @type {Record<string, import("../../ui/elements.js").Tone | undefined>} */
const TONES = { ok: "good", failing: "bad", paused: "warn", missing: "bad" };

/** @param {Remote} remote */
function backlogOf({ backlog, backlog_s: age, buckets, tier }) {
  const scanning = buckets?.some((bucket) => bucket.scanning);
  if (backlog === 0) return scanning ? "Scanning" : "–";
  if (tier) return `${plural(backlog, "body", "bodies")}, ${bytes(tier.backlog_bytes)}`;
  return `${scanning ? "At least " : ""}${plural(backlog, "change")}, ${duration(age)} behind`;
}

/** @param {Remote} remote */
const storedIn = ({ tier }) =>
  (tier ? `${bytes(tier.bytes)} in ${plural(tier.bodies, "body", "bodies")}` : "–");

/** @param {Remote} remote */
const errorOf = ({ error, remedy }) => (error
  ? [h("div.name", error), remedy && h("div.name", muted(`Next: ${remedy}`))]
  : "–");

/** @param {RemoteList} listed */
function remotesTable({ remotes, complete }) {
  const about = !complete && "Some shards have not answered, so these figures may be too low.";
  // A tier that was removed can have the name of another remote.
  return card({ title: "Remotes", about }, table("Remotes", remotes, (it) => remotes.indexOf(it), [
    ["Name", ({ name }) => name],
    ["Kind", ({ settings }) => KINDS[settings?.kind ?? ""] ?? "–", "minor"],
    ["State", ({ state }) => badge(state === "ok" ? "OK" : capitalize(state), TONES[state])],
    ["Backlog", backlogOf, "wrap"],
    ["Failed", ({ failed }) => count(failed), "number"],
    ["Stores", storedIn, "minor"],
    ["Last error", errorOf, "wrap"],
  ]));
}

/**
 * Earlier releases lack the route.
 * @returns {Promise<RemoteList | undefined>}
 */
const fetchRemotes = () => unless(get("/v1/remotes"), 404, 501);

export const remotesCard = () => load(fetchRemotes,
  (listed) => listed && listed.remotes.length > 0 && remotesTable(listed),
  { every: POLL_MS, quiet: true });
