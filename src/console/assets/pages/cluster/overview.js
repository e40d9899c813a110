// The cluster at a glance: health, totals, the last hour and the shards.

import { get, unless } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { bytes, compact, count, list, milliseconds, plural } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { lineChart } from "../../ui/chart.js";
import { card, empty, link, page, stack } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { eventsPage, recentEventsCard } from "./events.js";
import { healthBanners, nodeNames, sizesKnown } from "./health.js";
import { remotesCard } from "./remotes.js";
import { shardMap } from "./shard-map.js";
import { siteTotals, total } from "./site.js";

/** @import { Cluster, Health, History } from "../../api/types.js" */

export const CLUSTER_POLL_MS = 2000;

/** @returns {Promise<Cluster>} */
export const fetchCluster = () => get("/v1/cluster");

/** @type {import("../../ui/chart.js").Chart[]} */
const CHARTS = [{
  title: "Requests per second",
  format: compact,
  series: [
    { label: "All", field: "requests_per_s", color: "color-0" },
    { label: "Errors", field: "errors_per_s", color: "bad" },
  ],
}, {
  title: "Traffic",
  format: (value) => `${bytes(value)}/s`,
  base: 1024,
  series: [
    { label: "In", field: "received_bytes_per_s", color: "color-1" },
    { label: "Out", field: "sent_bytes_per_s", color: "color-2" },
  ],
}, {
  title: "Latency",
  format: milliseconds,
  series: [
    { label: "Mean", field: "mean_latency_ms", color: "color-3" },
    { label: "p99", field: "p99_latency_ms", color: "color-4" },
  ],
}];

/** @param {History} history */
function chartsView(history) {
  if (history.samples.length === 0) {
    return card({},
      empty("pulse", "No measurements yet", "The charts begin within half a minute."));
  }
  const uncounted = history.nodes.filter((node) => !history.p99_nodes?.includes(node));
  const measured = CHARTS.map((chart) =>
    ({ ...chart, series: chart.series.filter(({ field }) => field in history.samples[0]) }));
  return [
    h("div.charts", { key: "charts" }, measured.map((chart) => lineChart(chart, history))),
    uncounted.length > 0 && h("p.muted", { key: "uncounted" },
      `${nodeNames(uncounted)}: not counted in p99, which earlier releases do not measure.`),
  ];
}

const charts = () => load(() => get("/v1/history"), chartsView, { every: 10000 });

/** @param {Cluster} cluster */
function totals({ nodes, shards, copies, coding }) {
  /** @param {(number | undefined)[]} values */
  const sum = (values) => values.reduce((/** @type {number} */ all, one) => all + (one ?? 0), 0);
  const zones = [...new Set(nodes.map(({ zone }) => zone).filter(Boolean))];
  return h("dl.card.totals",
    total("Nodes up", `${nodes.filter(({ up }) => up).length} of ${nodes.length}`,
      zones.length === 1 ? `in ${list(zones)}` : zones.length ? `in ${zones.length} zones` : ""),
    total("Shards with a leader", count(shards.filter(({ leader }) => leader).length),
      `of ${count(shards.length)}`),
    sizesKnown(shards)
      ? total("Stored", bytes(sum(shards.map((shard) => shard.bytes))),
        coding?.coded_bodies
          ? `× ${coding.cost_per_byte.toFixed(2)} with erasure coding`
          : `× ${plural(copies, "copy", "copies")}`)
      : total("Stored", "–", "unknown without leaders"),
    total("Free on disks", bytes(sum(nodes.map((node) => node.free_bytes))),
      `of ${bytes(sum(nodes.map((node) => node.total_bytes)))}`));
}

/** @returns {Promise<[Health, Cluster | undefined]>} */
const fetchState = () => Promise.all([get("/v1/health"), unless(fetchCluster(), 500, 501, 503)]);

const overviewPage = () => page({ title: "Overview" },
  load(fetchState, ([health, cluster], stale) => stack(
    !stale && healthBanners(health),
    !stale && cluster && totals(cluster),
    !stale && health.site && siteTotals(health.site),
    remotesCard(),
    charts(),
    cluster && card({ title: "Shard leaders", actions: link("Shards and moves", href(["shards"])) },
      shardMap(cluster, "leader")),
    recentEventsCard((events) => events.slice(0, 5))), { every: CLUSTER_POLL_MS }));

/** @param {import("../../lib/router.js").Route} route */
export const overviewSection = ({ path: [part] }) =>
  (part === "events" ? eventsPage() : overviewPage());
