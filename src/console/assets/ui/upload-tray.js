// The panel in a corner that shows the progress of uploads.

import {
  cancel, forgetFinished, isActive, retry, uploads, uploadsChanged,
} from "../api/uploads.js";
import { Component, h } from "../lib/dom.js";
import { bytes, count, plural } from "../lib/format.js";
import { badge, button, iconButton, meter, muted, row } from "./elements.js";

/** @import { Upload } from "../api/uploads.js" */

const SHOWN = 50;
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

/** @extends {Component<object, object>} */
export class UploadTray extends Component {
  unsubscribe = uploadsChanged.subscribe(() => this.setState({}));

  componentWillUnmount() {
    this.unsubscribe();
  }

  render() {
    if (uploads.length === 0) return null;
    const inState = (/** @type {string} */ state) => uploads.filter((one) => one.state === state);
    const active = uploads.filter(isActive);
    const existing = inState("exists");
    const summary = `${count(inState("done").length)} of ${plural(uploads.length, "file")}`;
    return h("section.tray", { "aria-label": "Uploads" },
      h("div.spread",
        h("strong", { role: "status" }, `${summary} uploaded`),
        row(
          existing.length > 1 && button("Replace all", () => retry(existing), { kind: "small" }),
          active.length > 1 && button("Cancel all", () => cancel(active), { kind: "small" }),
          active.length === 0 && iconButton("close", "Close uploads", forgetFinished))),
      h("ul", { tabindex: 0, "aria-label": "Files" },
        ORDER.flatMap(inState).slice(0, SHOWN).map(line),
        uploads.length > SHOWN && h("li", muted(`and ${count(uploads.length - SHOWN)} more`))));
  }
}
