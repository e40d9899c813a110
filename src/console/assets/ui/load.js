// Shows data from the server, with the states for loading and failure.

import { ApiError, UNREACHABLE } from "../api/http.js";
import { Component, component, focusHeading, h } from "../lib/dom.js";
import { clock, messageOf } from "../lib/format.js";
import { dataChanged } from "../lib/topic.js";
import { button, empty, notice } from "./elements.js";

/** @import { Child } from "../lib/dom.js" */

/** A node that hangs, or a broken network, gives no error for minutes. */
const OVERDUE_MS = 8000;

/**
 * @template T
 * @typedef {object} LoadProps
 * @property {() => Promise<T>} fetch
 * @property {(data: T, stale: boolean) => Child} view `stale`: the last refresh has failed
 * @property {number} [every] milliseconds between refreshes while the tab is visible
 * @property {string} [watch] when this changes, the data is fetched again
 * @property {boolean} [quiet] nothing is shown until the data is there
 * @property {T} [initial] is shown until the data is there
 */

/**
 * @template T
 * @extends {Component<LoadProps<T>, { loaded?: { data: T, time: number }, error?: unknown }>}
 */
class Load extends Component {
  /** Counts requests, so that the answer to an outdated one is dropped. */
  generation = 0;
  timer = 0;
  unsubscribe = () => {};

  componentDidMount() {
    this.unsubscribe = dataChanged.subscribe(() => this.refresh());
    this.refresh();
  }

  /** @param {LoadProps<T>} previous */
  componentDidUpdate(previous) {
    if (previous.watch !== this.props.watch) this.refresh();
  }

  componentWillUnmount() {
    this.generation++;
    this.unsubscribe();
    clearTimeout(this.timer);
  }

  async refresh() {
    const generation = ++this.generation;
    clearTimeout(this.timer);
    if (this.props.every) {
      this.timer = setTimeout(
        () => this.setState({ error: new ApiError(0, "", UNREACHABLE) }), OVERDUE_MS);
    }
    let next;
    try {
      next = { loaded: { data: await this.props.fetch(), time: Date.now() }, error: undefined };
    } catch (error) {
      // Live views keep their last data during an outage.
      const outage = error instanceof ApiError && (error.status === 0 || error.status >= 500);
      next = { error, loaded: outage && this.props.every ? this.state.loaded : undefined };
    }
    if (generation !== this.generation) return;
    clearTimeout(this.timer);
    const focused = document.activeElement;
    this.setState(next, () => {
      if (focused && !focused.isConnected) focusHeading(); // its row has been deleted
    });
    this.schedule();
  }

  schedule() {
    if (!this.props.every) return;
    this.timer = setTimeout(
      () => (document.hidden ? this.schedule() : this.refresh()), this.props.every);
  }

  render() {
    const { initial } = this.props;
    const { error } = this.state;
    const waiting = initial !== undefined && !error;
    const loaded = this.state.loaded ?? (waiting ? { data: initial, time: 0 } : undefined);
    if (loaded) {
      return h("div.load",
        error ? outdated(loaded.time, error) : null,
        h("div.load", { key: "data", class: error && "stale" },
          this.props.view(loaded.data, Boolean(error))));
    }
    if (this.props.quiet) return h("div.load");
    return h("div.load", error ? failure(error, () => this.refresh()) : skeleton());
  }
}

/**
 * @param {number} time
 * @param {unknown} error
 */
const outdated = (time, error) => h("div.outdated", { key: "outdated" }, notice("bad",
  h("strong", `This view is out of date: it shows the state of ${clock(time)}.`),
  h("p", messageOf(error))));

const skeleton = () => h("div.skeleton", { key: "loading", role: "status" },
  h("span.offscreen", "Loading"), h("i"), h("i"), h("i"));

/**
 * @param {unknown} error
 * @param {() => void} retry
 */
function failure(error, retry) {
  const status = error instanceof ApiError ? error.status : 0;
  let content = empty("bad", "Could not load this", messageOf(error), button("Try again", retry));
  if (status === 403) content = empty("shield", "You may not see this", messageOf(error));
  if (status === 404) content = empty("search", "Not found", messageOf(error));
  return h("div.failure", { key: "failure", role: "alert" }, content);
}

/**
 * Fetches data and shows it. It is fetched again whenever the user has changed something.
 * @template T
 * @param {() => Promise<T>} fetch
 * @param {LoadProps<T>["view"]} view
 * @param {{ every?: number, watch?: string, quiet?: boolean, initial?: T }} [options]
 */
export const load = (fetch, view, options) => component(Load, { fetch, view, ...options });
