// Tables, and the two ways to page through them.

import { h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { remember, remembered } from "../lib/router.js";
import { empty, muted, row } from "./elements.js";
import { searchBox } from "./form.js";
import { icon } from "./icons.js";
import { load } from "./load.js";
import { withState } from "./state.js";

/** @import { Child } from "../lib/dom.js" */

/** @typedef {"ascending" | "descending"} Order */

/**
 * A column's classes: "main" takes the spare width, "number" is aligned to the right, "minor" is
 * left out on narrow screens, and "actions" has a title only for screen readers.
 * @template T
 * @typedef {[title: Child, cell: (item: T) => Child, classes?: string, sorted?: Order]} Column
 */

export const PAGE_SIZE = 100;

/**
 * @template T
 * @param {string} label
 * @param {T[]} items
 * @param {(item: T) => string | number} keyOf
 * @param {Column<T>[]} columns
 */
export function table(label, items, keyOf, columns) {
  return h("div.table", { key: "table", tabindex: 0, role: "group", "aria-label": label },
    h("table",
      h("thead", h("tr", columns.map(([title, , classes, sorted]) => h("th",
        { scope: "col", class: classes, "aria-sort": sorted },
        classes === "actions" ? h("span.offscreen", title) : title)))),
      h("tbody", items.map((item) => h("tr", { key: keyOf(item) },
        columns.map(([, cell, classes]) => h("td", { class: classes }, cell(item))))))));
}

/**
 * The title of a column by which the table can be sorted.
 * @param {string} label
 * @param {Order | undefined} order
 * @param {() => void} onClick
 */
export const sortButton = (label, order, onClick) => h("button.sort", { type: "button", onClick },
  label, icon(order ?? "unsorted"));

/**
 * @param {string} position
 * @param {(() => void) | undefined} previous
 * @param {(() => void) | undefined} next
 */
function pager(position, previous, next) {
  /** @type {(go: (() => void) | undefined, ...label: Child[]) => Child} */
  const step = (go, ...label) =>
    h("button.button.small", { type: "button", "aria-disabled": String(!go), onClick: go }, label);
  return (previous || next) && h("div.pager", { key: "pager" },
    h("span", { role: "status" }, muted(position)),
    row(step(previous, icon("left"), "Previous"), step(next, "Next", icon("right"))));
}

/**
 * Pages that the server delivers one at a time, each with a cursor to the next.
 * @template Cursor
 * @template {{ next?: Cursor }} Page
 * @param {(cursor: Cursor | undefined) => Promise<Page>} fetch
 * @param {(page: Page) => Child} view
 * @param {string} [query] when this changes, the first page is shown again
 * @param {string} [name] under which the browser's history keeps the page, for Back
 */
export function paged(fetch, view, query = "", name) {
  const first = { query, cursors: /** @type {Cursor[]} */ ([]) };
  return withState(name ? remembered(name, first) : first, (state, update) => {
    /** @param {Cursor[]} cursors */
    const go = (cursors) => {
      update({ query, cursors });
      if (name) remember(name, { query, cursors });
    };
    if (state.query !== query) go([]);
    const wanted = state.cursors;
    return load(
      async () => ({ cursors: wanted, page: await fetch(wanted.at(-1)) }),
      ({ cursors, page }) => {
        const { next } = page;
        return [view(page), pager(`Page ${count(cursors.length + 1)}`,
          cursors.length > 0 ? () => go(cursors.slice(0, -1)) : undefined,
          next === undefined ? undefined : () => go([...cursors, next]))];
      },
      { watch: JSON.stringify([query, wanted]) });
  }, name);
}

/**
 * A table of items that are all loaded. A long one has pages, and a filter by name.
 * @template {{ name: string }} T
 * @param {string} label
 * @param {T[]} items
 * @param {Column<T>[]} columns
 */
export function namedTable(label, items, columns) {
  return withState({ filter: "", start: 0 }, ({ filter, start }, update) => {
    const found = items.filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase()));
    const first = start < found.length ? start : 0;
    const end = Math.min(first + PAGE_SIZE, found.length);
    return [
      (items.length > 10 || filter) && h("div.toolbar", { key: "filter" },
        searchBox(`Filter ${label.toLowerCase()}`, (text) => update({ filter: text, start: 0 }))),
      found.length === 0
        ? empty("search", "No name matches")
        : table(label, found.slice(first, end), ({ name }) => name, columns),
      pager(`${count(first + 1)}–${count(end)} of ${count(found.length)}`,
        first > 0 ? () => update({ start: first - PAGE_SIZE }) : undefined,
        end < found.length ? () => update({ start: end }) : undefined),
    ];
  });
}
