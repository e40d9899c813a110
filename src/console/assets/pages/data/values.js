// The values of a namespace: list, view, edit and delete.

import { encodeKey, get, path, request } from "../../api/http.js";
import { getRights } from "../../api/rights.js";
import { h } from "../../lib/dom.js";
import { bytes, date, messageOf } from "../../lib/format.js";
import { confirmDialog, formDialog, resultDialog } from "../../ui/dialog.js";
import { card, codeBlock, empty, iconButton, muted, row } from "../../ui/elements.js";
import { field, searchBox, textArea } from "../../ui/form.js";
import { icon } from "../../ui/icons.js";
import { withState } from "../../ui/state.js";
import { PAGE_SIZE, paged, table } from "../../ui/table.js";
import { toast } from "../../ui/toast.js";
import { decodeText } from "./preview.js";

/** @import { KeyEntry } from "../../api/types.js" */
/** @import { Values } from "../../ui/form.js" */

const DUMPED_BYTES = 1024;

/**
 * @param {string} namespace
 * @param {string} key
 */
const valueUrl = (namespace, key) => path`/v1/kv/${namespace}/` + encodeKey(key);

/** @param {{ text?: string, type: string, ttl?: number }} initial */
const valueFields = ({ text, type, ttl }) => [
  textArea("Value", "text", {
    value: text,
    rows: 10,
    hint: text?.includes("\r") ? "Saving turns carriage returns into line feeds." : undefined,
  }),
  h("div.pair",
    field("Content type", "type", { value: type, required: true }),
    field("Time to live", "ttl", {
      value: ttl ? `${ttl}s` : undefined,
      placeholder: "Forever",
      hint: "Such as 30s, 15m or 1h30m. A bare number is seconds.",
    })),
];

/**
 * @param {string} url
 * @param {Values} values
 * @param {Record<string, string>} condition
 * @param {string} conflict the message if the condition fails
 */
async function save(url, { text, type, ttl }, condition, conflict) {
  const response = await request("PUT", url, {
    query: { ttl: ttl.trim().replace(/^\d+$/, "$&s") || undefined },
    headers: { "Content-Type": type, ...condition },
    body: text,
    accept: [412],
  });
  if (!response.ok) throw new Error(conflict);
}

/** @param {string} namespace */
export function createValue(namespace) {
  formDialog({
    title: "Add value",
    wide: true,
    fields: [field("Key", "key", { required: true }), valueFields({ type: "text/plain" })],
    action: "Save",
    done: "Value saved.",
    run: (values) => save(valueUrl(namespace, values.key), values, { "If-None-Match": "*" },
      "This key exists already."),
  });
}

/** @param {ArrayBuffer} data */
const hexDump = (data) => [...new Uint8Array(data.slice(0, DUMPED_BYTES))]
  .map((byte, index) => byte.toString(16).padStart(2, "0") + (index % 16 === 15 ? "\n" : " "))
  .join("");

/**
 * @param {string} namespace
 * @param {string} key
 */
async function openValue(namespace, key) {
  const url = valueUrl(namespace, key);
  const [response, { may }] = await Promise.all(
    [request("GET", url), getRights({ namespace, key })]);
  const { headers } = response;
  const data = await response.arrayBuffer();
  const text = decodeText(data);
  if (text === undefined) {
    resultDialog(key,
      h("p", `This value of ${bytes(data.byteLength)} is not text. It begins with these bytes:`),
      codeBlock(hexDump(data), "Bytes"),
      row(h("a.button", { href: url, download: key }, icon("download"), "Download")));
    return;
  }
  if (!may("PutValue")) {
    resultDialog(key, codeBlock(text, "Value"));
    return;
  }
  const expires = headers.get("x-drumlin-expires");
  const now = Date.parse(headers.get("date") ?? "") || Date.now();
  const ttl = expires ? Math.max(1, Math.round((Date.parse(expires) - now) / 1000)) : undefined;
  formDialog({
    title: key,
    wide: true,
    fields: valueFields({ text, type: headers.get("content-type") ?? "text/plain", ttl }),
    action: "Save",
    done: "Value saved.",
    run: (values) => save(url, values, { "If-Match": headers.get("etag") ?? "" },
      "Someone has changed this value since you opened it. Copy your text, and open it again."),
  });
}

/**
 * @param {string} namespace
 * @param {KeyEntry[]} keys
 * @param {boolean} deletable
 */
function valueTable(namespace, keys, deletable) {
  /** @param {string} key */
  const open = (key) => openValue(namespace, key).catch((error) => toast("bad", messageOf(error)));
  /** @param {string} key */
  const remove = (key) => confirmDialog({
    title: "Delete value",
    text: `Delete "${key}"? This cannot be undone.`,
    done: "Value deleted.",
    run: () => request("DELETE", valueUrl(namespace, key)),
  });
  return table("Values", keys, ({ key }) => key, [
    ["Key", ({ key }) => h("button.item", { type: "button", onClick: () => open(key) },
      icon("key"), h("span.name", key)), "main"],
    ["Value", ({ value }) => (value === undefined
      ? muted("Binary")
      : h("span.mono.clipped", value.slice(0, 100))), "minor"],
    ["Size", ({ size }) => bytes(size), "number"],
    ["Modified", ({ modified }) => muted(date(modified)), "minor"],
    ["Actions", ({ key }) => deletable
      && row(iconButton("trash", `Delete ${key}`, () => remove(key))), "actions"],
  ]);
}

/** @param {string} namespace */
export function valuesCard(namespace) {
  return withState({ prefix: "" }, ({ prefix }, update) => {
    /** @param {string | undefined} after */
    const fetch = async (after) => {
      /** @type {{ keys: KeyEntry[], truncated: boolean, next?: string }} */
      const { keys, truncated, next } = await get(path`/v1/kv/${namespace}`, {
        prefix: prefix || undefined, after, limit: PAGE_SIZE, values: true,
      });
      const { mayBelow } = await getRights({ namespace, prefix });
      return { keys, deletable: mayBelow("DeleteValue"), next: truncated ? next : undefined };
    };
    return card({},
      h("div.toolbar", searchBox("Key starts with", (text) => update({ prefix: text }))),
      paged(fetch, ({ keys, deletable }) => {
        if (keys.length > 0) return valueTable(namespace, keys, deletable);
        return prefix
          ? empty("search", "No key starts with this")
          : empty("key", "No values yet", "A value has up to 1 MiB.");
      }, prefix));
  });
}
