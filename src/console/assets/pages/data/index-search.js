// The form that searches a bucket by its indexes, and adds and deletes them.

import { get, path, request } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { confirmDialog, formDialog } from "../../ui/dialog.js";
import { badge, body, button, empty, iconButton, muted } from "../../ui/elements.js";
import { field, form, select } from "../../ui/form.js";
import { load } from "../../ui/load.js";

/** @import { Search } from "../../api/folder-listing.js" */

/** @typedef {{ name: string, field: string, type: string, order: string, ready: boolean }} Index */

/** A new index is built in the background. */
const REFRESH_MS = 2000;

/** @type {[operator: string, label: string][]} the last is only for text */
const OPERATORS = [
  ["=", "is"], [">=", "is at least"], ["<=", "is at most"], [">", "is above"], ["<", "is below"],
  ["^=", "starts with"],
];

/** @param {string} bucket */
function addIndex(bucket) {
  formDialog({
    title: "Add index",
    fields: [
      field("Name", "name", { required: true, hint: "An index of the same name is replaced." }),
      field("Field", "field", {
        required: true, hint: "size, meta:NAME for metadata, or tag:NAME for a tag.",
      }),
      h("div.pair",
        select("Compare as", "type",
          [["", "Text, or size as a number"], ["number", "Number"]]),
        select("Order", "order", [["ascending", "Ascending"], ["descending", "Descending"]])),
    ],
    action: "Add",
    done: "Index added.",
    run: ({ name, type, ...rest }) => request("PUT", path`/v1/indexes/${name}`,
      { query: { bucket, type: type || undefined, ...rest } }),
  });
}

/**
 * @param {string} bucket
 * @param {string} name
 */
const deleteIndex = (bucket, name) => confirmDialog({
  title: "Delete index",
  text: `Delete the index "${name}"? Searches that use it will fail. Objects do not change.`,
  done: "Index deleted.",
  run: () => request("DELETE", path`/v1/indexes/${name}`, { query: { bucket } }),
});

/**
 * @param {Index} index
 * @param {string[]} where the conditions of the last search
 */
function conditionFields({ name, type }, where) {
  const [, , operator, value] = where.map((text) => text.match(/^([\w.-]+)([<>^]?=|[<>])(.*)$/s))
    .find((parts) => parts?.[1] === name) ?? [];
  const numeric = type === "number";
  return [
    h("select", { name: `operator ${name}`, "aria-label": `Comparison of ${name}` },
      OPERATORS.slice(0, numeric ? -1 : undefined).map(([id, label]) =>
        h("option", { value: id, defaultSelected: id === operator }, label))),
    h("input", {
      name: `value ${name}`,
      "aria-label": `Value of ${name}`,
      placeholder: "Any value",
      autocomplete: "off",
      defaultValue: value,
      ...(numeric && { type: "number", step: "any" }),
    }),
  ];
}

/**
 * @param {string} bucket
 * @param {Search} search
 * @param {boolean} editable whether the user may change indexes
 * @param {(search: Search) => void} run
 */
export function indexSearch(bucket, search, editable, run) {
  const add = editable && button("Add index", () => addIndex(bucket), { icon: "plus" });
  /** @param {Index} index */
  const line = (index) => h("div.condition", { key: index.name },
    h("span.name", h("strong", index.name), " ", muted(index.field)),
    index.ready ? conditionFields(index, search.where ?? []) : h("div", badge("Being built")),
    editable
      && iconButton("trash", `Delete index ${index.name}`, () => deleteIndex(bucket, index.name)));
  /** @param {{ indexes: Index[] }} found */
  const view = ({ indexes }) => {
    if (indexes.length === 0) {
      return empty("search", "This bucket has no index",
        "An index finds objects by their metadata, tags or size.", add);
    }
    const ready = indexes.filter((index) => index.ready).map(({ name }) => name);
    return body(form({
      fields: [
        indexes.map(line),
        h("div.condition", { key: "order" }, select("Order by", "order",
          [["", "The first condition"], ...ready], { value: search.order })),
      ],
      action: "Search",
      buttons: add,
      run(values) {
        const given = ready.filter((name) => values[`value ${name}`]);
        const order = values.order || given[0];
        if (!order) throw new Error("Enter a value, or choose an order.");
        const where = given.map((name) =>
          name + values[`operator ${name}`] + values[`value ${name}`]);
        run({ ...search, where, order });
      },
    }));
  };
  return h("div.index-search", { key: "indexes" },
    load(() => get("/v1/indexes", { bucket }), view, { every: REFRESH_MS }));
}
