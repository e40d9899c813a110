// The card that lists a folder: its search, its pages and its selection. The browser's history
// keeps the search, the sort and the page.

import { readPage } from "../../api/folder-listing.js";
import { Component, component, controlOf, h } from "../../lib/dom.js";
import { count, localTime, moment, plural } from "../../lib/format.js";
import { navigate, remember, remembered } from "../../lib/router.js";
import { dataChanged } from "../../lib/topic.js";
import { formDialog, resultDialog } from "../../ui/dialog.js";
import { card, empty, iconButton, muted, notice, row, segmented } from "../../ui/elements.js";
import { field } from "../../ui/form.js";
import { icon } from "../../ui/icons.js";
import { PAGE_SIZE, paged } from "../../ui/table.js";
import { versioningOf } from "./bulk-actions.js";
import { folderActions, selectionActions } from "./folder-actions.js";
import { folderTable, idOf } from "./folder-table.js";
import { indexSearch } from "./index-search.js";
import { folderHref } from "./links.js";

/** @import { Folder, FolderPage, Position, Search, Sort } from "../../api/folder-listing.js" */
/** @import { Rights } from "../../api/rights.js" */
/** @import { Item } from "../../api/s3.js" */

/** @typedef {{ search: Search, sort?: Sort }} Options */
/** @typedef {{ options: Options, busy?: boolean }} State */

const TYPING_MS = 200;

/** @type {Options} */
const DEFAULTS = { search: { by: "start", text: "" } };

/** @param {FolderPage} page */
function coverage({ view: { sort, search }, matches, whole, reached }) {
  const entries = matches === undefined ? undefined : plural(matches, "entry", "entries");
  if (whole) return sort ? `All ${entries ?? "entries"}, sorted.` : entries && `${entries}.`;
  return [
    sort && `Too many to sort at once: this order covers ${entries ?? "some entries"}, `
      + "and other pages cover the rest.",
    search.by === "part" && reached && `Searched up to "${reached}".`,
  ].filter(Boolean).join(" ");
}

/**
 * @param {FolderPage} page
 * @param {Rights} rights
 */
function nothing({ view: { search, time }, next }, rights) {
  if (next) return empty("search", "Nothing so far", "Choose Next to go on.");
  if (search.by === "index") return empty("search", "No object matches");
  if (search.text) {
    return search.by === "part"
      ? empty("search", "No name contains this")
      : empty("search", "No name starts with this", "Upper and lower case are different.");
  }
  if (time) return empty("folder", "Nothing was here at that time");
  return rights.may("PutObject")
    ? empty("upload", "Nothing here yet", "Drop files or folders here, or choose Upload.")
    : empty("folder", "Nothing here yet");
}

/** @extends {Component<{ folder: Folder, rights: Rights }, State>} */
class FolderBrowser extends Component {
  /** @type {State} */
  state = { options: remembered("folder options", DEFAULTS) };
  reading = new AbortController();
  timer = 0;
  /** @type {Set<string>} only items on the page, so that nothing unseen is acted on */
  selected = new Set();
  /** @type {Item | undefined} */
  lastSelected;

  componentWillUnmount() {
    this.reading.abort();
    clearTimeout(this.timer);
  }

  /** @param {Partial<Options>} change */
  change(change) {
    const options = { ...this.state.options, ...change };
    remember("folder options", options);
    this.setState({ options });
  }

  /** @param {string} text */
  typed(text) {
    clearTimeout(this.timer);
    this.timer = setTimeout(
      () => this.change({ search: { ...this.state.options.search, text } }), TYPING_MS);
  }

  /**
   * @param {Item[]} items
   * @param {boolean} selected
   */
  select(items, selected) {
    for (const item of items) this.selected[selected ? "add" : "delete"](idOf(item));
    this.lastSelected = items.at(-1);
    this.setState({});
  }

  /** @param {Position | undefined} position */
  async read(position) {
    this.reading.abort();
    this.reading = new AbortController();
    const { signal } = this.reading;
    this.setState({ busy: true });
    try {
      const view = { ...this.props.folder, ...this.state.options };
      const page = await readPage(view, PAGE_SIZE, signal, position);
      this.selected = new Set(page.items.map(idOf).filter((id) => this.selected.has(id)));
      return page;
    } finally {
      if (!signal.aborted) this.setState({ busy: false });
    }
  }

  /** @param {import("./links.js").Shown} shown */
  show(shown) {
    const { bucket, prefix } = this.props.folder;
    const { options } = this.state;
    navigate(folderHref(bucket, prefix, shown));
    // Indexes know only current objects.
    if (options.search.by !== "index") remember("folder options", options);
  }

  async chooseTime() {
    const { bucket, time } = this.props.folder;
    const title = "Show an earlier time";
    if (await versioningOf(bucket) === "") {
      resultDialog(title, h("p", "This bucket keeps no versions, so its past is unknown."));
      return;
    }
    const value = localTime(time ? Date.parse(time) : Date.now());
    formDialog({
      title,
      fields: field("Time", "time",
        { type: "datetime-local", step: 1, required: true, value, hint: "In local time." }),
      action: "Show",
      // Listings round times down to seconds. Only at the end of one do they agree with an archive.
      run: (values) => () =>
        this.show({ time: new Date(Date.parse(values.time) + 999).toISOString() }),
    });
  }

  toolbar() {
    const { folder: { versions, time }, rights } = this.props;
    const { search } = this.state.options;
    const kinds = [["start", "Name starts with"], ["part", "Name contains"]];
    if (!versions && !time && rights.may("SearchBucket")) kinds.push(["index", "By index"]);
    const label = kinds.find(([by]) => by === search.by)?.[1];
    return h("div.toolbar", { key: "toolbar" },
      h("div.finder",
        h("select", {
          "aria-label": "Kind of search",
          onChange: (/** @type {Event} */ event) => this.change(
            { search: { ...search, by: /** @type {Search["by"]} */ (controlOf(event).value) } }),
        }, kinds.map(([by, text]) => h("option", { value: by, selected: by === search.by }, text))),
        search.by !== "index" && h("label.search", icon("search"), h("input", {
          type: "search",
          "aria-label": label,
          placeholder: search.by === "part" ? "Also in subfolders" : "In this folder",
          autocomplete: "off",
          autocapitalize: "off",
          defaultValue: search.text,
          onInput: (/** @type {Event} */ event) => this.typed(controlOf(event).value),
        }))),
      rights.may("ListBucketVersions") && segmented("Show",
        [["current", "Current"], ["versions", "Versions and deleted"], ["time", "At a time"]],
        time ? "time" : versions ? "versions" : "current",
        (mode) =>
          (mode === "time" ? this.chooseTime() : this.show({ versions: mode === "versions" }))));
  }

  /** @param {FolderPage} page */
  listing(page) {
    const { rights } = this.props;
    const { view, items } = page;
    const has = (/** @type {Item} */ item) => this.selected.has(idOf(item));
    const chosen = items.filter(has);
    const status = this.state.busy ? "Loading…" : coverage(page);
    return [
      h("div.toolbar.list-bar", { key: "bar", class: chosen.length > 0 && "active" },
        h("span.name", { role: "status" },
          chosen.length > 0 ? h("strong", `${count(chosen.length)} selected`) : muted(status)),
        row(
          chosen.length > 0
            ? selectionActions(view, chosen, rights, () => this.select(chosen, false))
            : folderActions(view, rights, items.length === 0),
          iconButton("refresh", "Refresh", () => dataChanged.publish()))),
      items.length === 0 ? nothing(page, rights) : folderTable(page, rights,
        { has, set: (some, selected) => this.select(some, selected), last: this.lastSelected },
        (sort) => this.change({ sort })),
    ];
  }

  render() {
    const { folder: { bucket, time }, rights } = this.props;
    const { options } = this.state;
    const { search } = options;
    const byIndex = search.by === "index";
    return h("div.stack",
      time && notice("info", h("strong", `As it was on ${moment(time)}. `),
        "Versions that were deleted permanently are missing."),
      card({},
        this.toolbar(),
        byIndex && indexSearch(bucket, search, rights.may("PutBucketIndex"),
          (next) => this.change({ search: next, sort: undefined })),
        (!byIndex || search.order) && paged(
          (/** @type {Position | undefined} */ position) => this.read(position),
          (page) => this.listing(page), JSON.stringify(options), "folder page")));
  }
}

/**
 * @param {Folder} folder
 * @param {Rights} rights
 */
export const folderBrowser = (folder, rights) => component(FolderBrowser, { folder, rights });
