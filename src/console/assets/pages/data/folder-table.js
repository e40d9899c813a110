// A page of a folder as a table, in which objects and folders can be selected and sorted.

import { controlOf, h } from "../../lib/dom.js";
import { bytes, date } from "../../lib/format.js";
import { badge, itemLink, muted, row } from "../../ui/elements.js";
import { sortButton, table } from "../../ui/table.js";
import { rowActions } from "./folder-actions.js";
import { folderHref, objectHref } from "./links.js";

/** @import { Sort, View } from "../../api/folder-listing.js" */
/** @import { Rights } from "../../api/rights.js" */
/** @import { Item } from "../../api/s3.js" */
/** @import { Child } from "../../lib/dom.js" */
/** @import { Column } from "../../ui/table.js" */

/**
 * @typedef {object} Selection
 * @property {(item: Item) => boolean} has
 * @property {(items: Item[], selected: boolean) => void} set
 * @property {Item} [last] the item that was changed last, where a range begins
 */

/** @param {Item} item */
export const idOf = ({ kind, version, key }) => `${kind} ${version} ${key}`;

/**
 * Each row has several tab stops, so these keys shorten the way.
 * @param {KeyboardEvent} event
 */
function moveFocus(event) {
  const box = controlOf(event);
  const boxes = [...(box.closest("table")?.querySelectorAll("input") ?? [])];
  /** @type {Record<string, HTMLElement | null | undefined>} */
  const targets = {
    ArrowUp: boxes[boxes.indexOf(box) - 1],
    ArrowDown: boxes[boxes.indexOf(box) + 1],
    Enter: box.closest(".card")?.querySelector(".list-bar .button"),
  };
  if (!targets[event.key]) return;
  event.preventDefault();
  targets[event.key]?.focus();
}

/**
 * @param {string} label
 * @param {{ checked: boolean, indeterminate?: boolean }} state
 * @param {(checked: boolean, range: boolean) => void} change
 */
const selectBox = (label, state, change) => h("label.select", h("input", {
  type: "checkbox",
  "aria-label": label,
  ...state,
  onClick: (/** @type {MouseEvent} */ event) => change(controlOf(event).checked, event.shiftKey),
  onKeyDown: moveFocus,
}));

/**
 * @param {Item[]} items
 * @param {Selection} selection
 * @param {boolean} versions
 * @returns {Column<Item>}
 */
function selectColumn(items, { has, set, last }, versions) {
  const all = items.every(has);
  /** @param {Item} item */
  const upTo = (item) => {
    const ends = [items.indexOf(item), items.indexOf(last ?? item)];
    return ends[1] < 0 ? [] : items.slice(Math.min(...ends), Math.max(...ends) + 1);
  };
  return [
    selectBox("Select all on this page", { checked: all, indeterminate: !all && items.some(has) },
      (checked) => set(items, checked)),
    (item) => selectBox(
      `Select ${item.key}${versions && item.version ? ` version ${item.version}` : ""}`,
      { checked: has(item) },
      (checked, range) => set([...(range ? upTo(item) : []), item], checked)),
    "choose",
  ];
}

/**
 * @param {View} view
 * @param {Item} item
 */
function nameCell(view, { kind, key, version, latest, deleted, unchecked }) {
  const { bucket, prefix, versions } = view;
  const label = key.slice(prefix.length) || "(this folder)";
  if (kind === "folder") {
    return row(itemLink("folder", label, folderHref(bucket, key, view)),
      deleted && badge("Deleted", "warn"), unchecked && badge("May be empty"));
  }
  const shown = { bucket, key, version: kind === "object" && !latest ? version : undefined };
  return row(itemLink("file", label, objectHref(shown)),
    kind === "marker" && badge(latest ? "Deleted" : "Delete marker", latest ? "warn" : undefined),
    kind === "object" && versions && !latest && badge("Older version"));
}

/**
 * @param {{ view: View, items: Item[] }} page
 * @param {Rights} rights
 * @param {Selection} selection
 * @param {(sort: Sort | undefined) => void} sortBy
 */
export function folderTable({ view, items }, rights, selection, sortBy) {
  const { search, versions = false } = view;
  const byIndex = search.by === "index";
  const sort = view.sort ?? (byIndex ? undefined : { by: "key", descending: false });
  /**
   * @param {string} label
   * @param {Sort["by"]} by
   * @param {(item: Item) => Child} cell
   * @param {string} classes
   * @returns {Column<Item>}
   */
  const sortable = (label, by, cell, classes) => {
    const active = sort?.by === by;
    const order = active ? (sort.descending ? "descending" : "ascending") : undefined;
    // The largest and the newest are wanted more often than their opposites.
    const descending = active ? !sort.descending : by !== "key";
    const serversOrder = by === "key" && !descending && !byIndex;
    const change = () => sortBy(serversOrder ? undefined : { by, descending });
    return [sortButton(label, order, change), cell, classes, order];
  };
  /** @type {Column<Item>[]} */
  const field = [[search.order, (item) => h("span.name", String(item.field)), "wrap minor"]];
  return table("Objects", items, idOf, [
    selectColumn(items, selection, versions),
    sortable("Name", "key", (item) => nameCell(view, item), "main"),
    ...(byIndex ? field : []),
    sortable("Size", "size",
      (item) => (item.kind === "object" ? bytes(item.size) : muted("–")), "number"),
    sortable("Modified", "modified", (item) => muted(date(item.modified)), "minor"),
    ["Actions", (item) => rowActions(view, item, rights), "actions"],
  ]);
}
