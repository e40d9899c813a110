// The panels in a corner that show the progress of uploads and jobs.

import { jobs, jobsChanged } from "../api/jobs.js";
import {
  cancel, forgetFinished, isActive, retry, uploads, uploadsChanged,
} from "../api/uploads.js";
import { Component, component, focusHeading, h } from "../lib/dom.js";
import { bytes, count, plural } from "../lib/format.js";
import { badge, button, iconButton, meter, muted, row } from "./elements.js";
import { JobPanel } from "./job-panel.js";

/** @import { Upload } from "../api/uploads.js" */

const SHOWN = 50;
const REDRAW_MS = 150;
const ORDER = ["sending", "failed", "exists", "waiting", "canceled", "done"];

/** @param {Upload} upload */
function details(upload) {
  const { state, sent, file, target: { key } } = upload;
  /** @type {(label: string, action: (chosen: Upload[]) => void) => ReturnType<typeof button>} */
  const offer = (label, action) =>
    button(label, () => action([upload]), { kind: "small", about: key });
  switch (state) {
    case "done": return [muted(bytes(file.size)), badge("Uploaded", "good")];
    case "exists": return [muted("An object of this name exists."), offer("Replace", retry)];
    case "failed": return [h("span.error.name", upload.error), offer("Retry", retry)];
    case "canceled": return [muted("Canceled"), offer("Retry", retry)];
    default: return [muted(`${bytes(sent)} of ${bytes(file.size)}`), offer("Cancel", cancel)];
  }
}

/** @param {Upload} upload */
const line = (upload) => h("li", { key: upload.id },
  h("span.name", upload.target.key),
  h("div.spread", details(upload)),
  upload.state === "sending"
    && meter(upload.sent / (upload.file.size || 1), upload.target.key, "good"));

function closeUploads() {
  focusHeading();
  forgetFinished();
}

function uploadPanel() {
  const inState = (/** @type {string} */ state) => uploads.filter((one) => one.state === state);
  const active = uploads.filter(isActive);
  const [done, existing, failed] = ["done", "exists", "failed"].map(inState);
  const summary = `${count(done.length)} of ${plural(uploads.length, "file")} uploaded`
    + (failed.length > 0 ? `, ${count(failed.length)} failed` : "");
  return h("section.tray", { key: "uploads", "aria-label": "Uploads" },
    h("div.spread",
      h("strong", { role: "status" }, summary),
      row(
        existing.length > 1 && button("Replace all", () => retry(existing), { kind: "small" }),
        failed.length > 1 && button("Retry all", () => retry(failed), { kind: "small" }),
        active.length > 1 && button("Cancel all", () => cancel(active), { kind: "small" }),
        active.length === 0 && iconButton("close", "Close uploads", closeUploads))),
    h("ul", { tabindex: 0, "aria-label": "Files" },
      ORDER.flatMap(inState).slice(0, SHOWN).map(line),
      uploads.length > SHOWN && h("li", muted(`and ${count(uploads.length - SHOWN)} more`))));
}

/** @extends {Component<object, object>} */
export class UploadTray extends Component {
  subscriptions = [uploadsChanged, jobsChanged]
    .map((topic) => topic.subscribe(() => this.redraw()));
  timer = 0;
  stale = false;

  componentWillUnmount() {
    for (const unsubscribe of this.subscriptions) unsubscribe();
    clearTimeout(this.timer);
  }

  /** At once, but not again for a while: drawing after each small file would slow the work. */
  redraw() {
    this.stale = this.timer !== 0;
    if (this.stale) return;
    this.setState({});
    this.timer = setTimeout(() => {
      this.timer = 0;
      if (this.stale) this.redraw();
    }, REDRAW_MS);
  }

  render() {
    return h("div.trays",
      jobs.map((job) => component(JobPanel, { job }, String(job.id))),
      uploads.length > 0 && uploadPanel());
  }
}
