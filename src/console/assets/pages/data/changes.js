// Follows the changes of a bucket or namespace as they are committed.

import { request } from "../../api/http.js";
import { Component, component, h } from "../../lib/dom.js";
import { bytes, clock, messageOf } from "../../lib/format.js";
import { queryString } from "../../lib/router.js";
import { badge, body, button, card, empty, muted, notice } from "../../ui/elements.js";
import { table } from "../../ui/table.js";

/** @import { Change } from "../../api/types.js" */
/** @import { Tone } from "../../ui/elements.js" */

/** @typedef {{ bucket: string } | { namespace: string }} Source */
/** @typedef {"Connecting" | "Live" | "Paused" | "Stopped"} Phase */

const KEPT = 200;
const REDRAW_MS = 100;

/** @type {Record<string, Tone>} */
const KINDS = {
  "written": "good", "deleted": "bad", "version-deleted": "bad",
  "described": "info", "tagged": "info", "acl": "info", "locked": "info",
};

/** @extends {Component<{ source: Source }, { phase: Phase, problem?: string }>} */
class LiveChanges extends Component {
  /** @type {(Change & { id: string })[]} the newest first */
  changes = [];
  timer = 0;
  /** @type {EventSource | undefined} */
  stream;
  /** @type {string | undefined} where to continue after a pause */
  cursor;

  componentWillMount() {
    this.connect();
  }

  componentWillUnmount() {
    this.stream?.close();
    clearTimeout(this.timer);
  }

  connect() {
    const { source } = this.props;
    const stream = new EventSource(`/v1/watch${queryString({ ...source, after: this.cursor })}`);
    this.stream = stream;
    this.setState({ phase: "Connecting", problem: undefined });
    stream.onopen = () => this.setState({ phase: "Live" });
    stream.onerror = () => {
      if (stream.readyState !== EventSource.CLOSED) this.setState({ phase: "Connecting" });
      else this.explainFailure();
    };
    for (const kind of Object.keys(KINDS)) {
      stream.addEventListener(kind, (event) => this.add(event));
    }
    stream.addEventListener("missed",
      () => this.setState({ problem: "Some changes were missed." }));
    stream.addEventListener("end", () => this.explainFailure());
  }

  /** EventSource does not reveal why it was refused, but the same request as a poll does. */
  async explainFailure() {
    this.stream?.close();
    const problem = await request("GET", "/v1/changes", { query: this.props.source })
      .then(() => "The node has ended the stream.", messageOf);
    this.setState({ phase: "Stopped", problem });
  }

  pause() {
    this.stream?.close();
    this.setState({ phase: "Paused" });
  }

  /** @param {MessageEvent<string>} event */
  add({ data, lastEventId }) {
    this.cursor = lastEventId || this.cursor;
    // The cursor may be older than the last changes, which then arrive again after a pause.
    if (this.changes.some(({ id }) => id === data)) return;
    this.changes = [{ ...JSON.parse(data), id: data }, ...this.changes.slice(0, KEPT - 1)];
    this.timer ||= setTimeout(() => {
      this.timer = 0;
      this.setState({});
    }, REDRAW_MS);
  }

  render() {
    const { phase, problem } = this.state;
    const running = phase === "Live" || phase === "Connecting";
    return card({
      title: "Changes",
      about: `The newest ${KEPT} since this page was opened.`,
      actions: [
        h("span", { role: "status" }, badge(phase, phase === "Live" ? "good" : undefined)),
        button(running ? "Pause" : "Resume", () => (running ? this.pause() : this.connect()),
          { icon: running ? "pause" : "play", kind: "small" }),
      ],
    },
    problem && body(notice("warn", problem)),
    this.changes.length === 0
      ? empty("pulse", "No changes yet", "Writes and deletes appear here as they are committed.")
      : table("Changes", this.changes, ({ id }) => id, [
        ["Time", ({ time }) => muted(clock(time))],
        ["Change", ({ change }) => badge(change, KINDS[change])],
        ["Key", ({ key }) => h("span.name", key), "main"],
        ["Size", ({ size }) => (size === undefined ? "–" : bytes(size)), "number minor"],
        ["By", ({ by, means }) => by || means, "minor"],
      ]));
  }
}

/** @param {Source} source */
export const liveChanges = (source) => component(LiveChanges, { source });
