// The second site, on the overview. docs/SITES.md explains the figures.

import { h } from "../../lib/dom.js";
import { bytes, capitalize, duration, list, moment, plural } from "../../lib/format.js";

/** @import { Site } from "../../api/types.js" */

/** @type {(label: string, value: string, note: string) => ReturnType<typeof h>} */
export const total = (label, value, note) =>
  h("div", h("dt", label), h("dd", h("strong", value), note));

/** @param {Site} site */
function roleTotal({ role, step, paired, peer }) {
  const other = role === "primary" ? (paired ? "standby" : "former primary") : "primary";
  const state = capitalize(role) + (step ? `, ${step}` : "");
  return total("This site", state, `${other}: ${peer.length > 0 ? list(peer) : "unknown"}`);
}

/** @param {Site} site */
function lagTotal({ lag_s: lag, as_of: asOf }) {
  if (lag === undefined || asOf === undefined) return total("Lag", "–", "no complete copy yet");
  return total("Lag", lag < 60 ? `${lag.toFixed(1)} s` : duration(lag), `as of ${moment(asOf)}`);
}

/** @param {Site} site */
export const siteTotals = (site) => h("dl.card.totals", { key: "site" },
  roleTotal(site),
  site.paired && [
    lagTotal(site),
    site.waiting_bytes === undefined
      ? total("Waiting", "–", "not measured")
      : total("Waiting", bytes(site.waiting_bytes),
        `in ${plural(site.waiting_changes ?? 0, "change")}`),
    site.feed_room_bytes === undefined
      ? total("Room in the feed", "–", "not measured")
      : total("Room in the feed", site.feed_overflowed ? "Overflowed" : bytes(site.feed_room_bytes),
        `of ${bytes(site.feed_limit_bytes)} in each shard`),
  ]);
