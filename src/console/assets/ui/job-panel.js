// The progress of a job, and afterwards the report of what it has not done.

import { Component, focusHeading, h } from "../lib/dom.js";
import { count, plural } from "../lib/format.js";
import { button, meter, muted } from "./elements.js";
import { toast } from "./toast.js";

/** @import { Job, Problem } from "../api/jobs.js" */

/** @param {Job} job */
function summary({ found, listed, done, skipped, failures, noun, verb }) {
  return [
    `${count(done)} of ${listed ? "" : "at least "}${plural(found, noun)} ${verb}`,
    skipped > 0 && `${count(skipped)} skipped`,
    failures.length > 0 && `${count(failures.length)} failed`,
  ].filter(Boolean).join(", ");
}

/** @param {Problem} problem */
const line = ({ key, version, reason, skipped }) => h("li",
  h("span.name", key, version && muted(` (version ${version})`)),
  h("span.name", { class: skipped ? "muted" : "error" }, reason));

/** @param {Job} job */
function report(job) {
  const { stopped, failures, skips, skipped } = job;
  return [
    h("p.name", { role: "alert" }, `${summary(job)}. `, stopped),
    failures.length + skipped > 0 && h("ul", { tabindex: 0, "aria-label": `Not ${job.verb}` },
      [...failures, ...skips].map(line),
      skipped > skips.length
        && h("li", muted(`and ${count(skipped - skips.length)} more skipped`))),
  ];
}

/** @extends {Component<{ job: Job }, object>} */
export class JobPanel extends Component {
  componentDidMount() {
    // The panel is last on the page, too far away for the keyboard. The dialog that has started
    // the job must close first.
    setTimeout(() => this.base?.querySelector("button")?.focus());
    this.componentDidUpdate();
  }

  componentDidUpdate() {
    const { job } = this.props;
    if (!job.succeeded || this.closed) return;
    toast("good", `${plural(job.done, job.noun)} ${job.verb}.`);
    this.close();
  }

  close() {
    this.closed = true;
    if (this.base?.contains(document.activeElement)) focusHeading();
    this.props.job.forget();
  }

  render() {
    const { job } = this.props;
    const { title, stopped } = job;
    const ended = job.ended && !job.succeeded; // after a success, the panel is about to close
    return h("section.tray.job", { "aria-label": title },
      h("div.spread", h("strong.name", title), button(ended ? "Close" : "Cancel",
        () => (job.ended ? this.close() : job.stop("Canceled.")), { kind: "small", about: title })),
      ended ? report(job) : h("div.amount",
        muted(stopped ? "Waiting for the last requests" : summary(job)),
        meter((job.processed + job.underWay) / (job.found || 1), title, "good")));
  }
}
