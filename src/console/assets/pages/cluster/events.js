// What has changed in the cluster recently.

import { get } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { capitalize, moment } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { badge, body, card, link, muted, notice, page } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";
import { nodeNames, sentence, TONES } from "./health.js";

/** @import { ClusterEvent, EventList } from "../../api/types.js" */

const EVENTS_POLL_MS = 3000;

/** @param {ClusterEvent} event */
function kindOf({ kind, severity }) {
  if (kind === "began") return badge(capitalize(severity), TONES[severity] ?? "warn");
  if (kind === "ended") return badge("Resolved", "good");
  return badge(kind === "started" ? "Started" : "Changed");
}

/**
 * @param {Parameters<typeof card>[0]} head
 * @param {(events: ClusterEvent[]) => ClusterEvent[]} choose
 */
const eventsCard = (head, choose) => card(head,
  load(() => get("/v1/cluster/events"), (/** @type {EventList} */ answer) => {
    const events = choose(answer.events);
    const missing = answer.missing_nodes;
    return [
      missing.length > 0 && body(notice("warn", `${nodeNames(missing)}: no answer, or an earlier `
        + "release. Events that no other node has seen are missing.")),
      events.length === 0
        ? body(muted("No events."))
        : table("Events", events, (event) => events.indexOf(event), [
          ["Time", ({ time }) => muted(moment(time)), "time"],
          ["Kind", kindOf],
          ["Event", ({ kind, text }) =>
            h("span.name", { class: kind === "ended" && "muted" }, sentence(text)), "main"],
          ["Reported by", ({ nodes }) => nodeNames(nodes), "wrap minor"],
        ]),
    ];
  }, { every: EVENTS_POLL_MS }));

/** @param {(events: ClusterEvent[]) => ClusterEvent[]} choose */
export const recentEventsCard = (choose) => eventsCard(
  { title: "Recent events", actions: link("All events", href(["overview", "events"])) }, choose);

export const eventsPage = () => page({
  title: "Events",
  trail: [["Overview", href(["overview"])]],
  about: "Starts of nodes, conditions, and changes of the cluster. A node that restarts forgets "
    + "what it has seen.",
}, eventsCard({}, (events) => events));
