// The rules by which pages of other origins may use a bucket.

import { h } from "../../lib/dom.js";
import { findAll, textOf } from "../../lib/xml.js";
import { badge, row } from "../../ui/elements.js";
import { checkbox, field, fieldGroup, numberField } from "../../ui/form.js";
import { rulesCard, withChildren } from "./rules.js";

/** @import { Values } from "../../ui/form.js" */

const METHODS = ["GET", "HEAD", "PUT", "POST", "DELETE"];

/**
 * @param {Element | undefined} rule
 * @param {string} name
 */
const textsOf = (rule, name) => findAll(rule, name).map(({ textContent }) => textContent ?? "");

/** @param {string} text origins or headers, which have neither commas nor spaces */
const items = (text) => text.split(/[, ]/).filter(Boolean);

/**
 * The origin as browsers send it, which is how the server compares it: without a slash at the end,
 * and for the web in lower case and without the scheme's own port.
 * @param {string} text may have a *
 * @returns {string | undefined} undefined if it has a path, or lacks the scheme
 */
function asBrowsersSend(text) {
  const origin = text.endsWith("://") ? text : text.replace(/\/$/, "");
  const wild = origin.includes("*");
  if (!origin.includes("://")) {
    return origin === "null" || (/^\*|^https?:?\*/.test(origin) && !origin.includes("/"))
      ? origin
      : undefined;
  }
  if (!/^[^/]+:\/\/[^/?#@]+$/.test(origin)) return undefined;
  if (!/^https?:/i.test(origin)) return origin;
  if (wild) return origin.toLowerCase().replace(/^(http:.*):80$|^(https:.*):443$/, "$1$2");
  return URL.canParse(origin) ? new URL(origin).origin : undefined;
}

/** @param {string} text */
function corrected(text) {
  const origin = asBrowsersSend(text);
  if (origin) return origin;
  throw new Error(`"${text}" would never match. An origin has a scheme and a host, but no path, `
    + "as in https://example.org.");
}

/**
 * @param {Element | undefined} rule
 * @returns {Values}
 */
const read = (rule) => ({
  id: textOf(rule, "ID"),
  origins: textsOf(rule, "AllowedOrigin").join(", "),
  headers: textsOf(rule, "AllowedHeader").join(", "),
  exposed: textsOf(rule, "ExposeHeader").join(", "),
  age: textOf(rule, "MaxAgeSeconds"),
  ...Object.fromEntries((rule ? textsOf(rule, "AllowedMethod") : ["GET", "HEAD"])
    .map((method) => [method, "on"])),
});

/** @param {Values} values */
const fields = (values) => [
  field("Origins", "origins", {
    value: values.origins,
    required: true,
    hint: "Separated by commas, such as https://example.org. A * stands for any text.",
  }),
  fieldGroup("Methods",
    row(METHODS.map((method) => checkbox(method, method, undefined, method in values)))),
  h("div.halves",
    field("Request headers", "headers", { value: values.headers, hint: "* allows all." }),
    field("Response headers", "exposed",
      { value: values.exposed, hint: "Those that scripts may read, such as ETag." }),
    numberField("Seconds that browsers remember it", "age", { value: values.age, min: 0 }),
    field("Name", "id", { value: values.id, placeholder: "Optional" })),
];

/** @type {import("./rules.js").RuleSetting["write"]} */
function write(values, rule) {
  const methods = METHODS.filter((method) => values[method]);
  if (methods.length === 0) throw new Error("Choose at least one method.");
  return ["CORSRule", withChildren(rule, {
    ID: [values.id || undefined],
    AllowedOrigin: items(values.origins).map(corrected),
    AllowedMethod: methods,
    AllowedHeader: items(values.headers),
    ExposeHeader: items(values.exposed),
    MaxAgeSeconds: [values.age || undefined],
  })];
}

/** @type {(name: string) => (rule: Element) => import("../../lib/dom.js").Child} */
const listOf = (name) => (rule) => h("span.name", textsOf(rule, name).join(", ") || "–");

/** @param {Element} rule other clients can store any text as an origin */
function originsOf(rule) {
  const all = textsOf(rule, "AllowedOrigin");
  const dead = all.filter((text) => asBrowsersSend(text) !== text);
  return [h("span.name", all.filter((text) => !dead.includes(text)).join(", ")),
    dead.length > 0 && row(badge("Never matches", "warn"), h("span.name", dead.join(", ")))];
}

/**
 * @param {string} bucket
 * @param {boolean} editable
 */
export const corsCard = (bucket, editable) => rulesCard({
  bucket,
  name: "cors",
  root: "CORSConfiguration",
  noun: "CORS rule",
  nameOf: (rule) => textOf(rule, "ID") || textOf(rule, "AllowedOrigin"),
  read,
  fields,
  write,
}, {
  title: "CORS",
  about: "Lets web pages of other origins call the S3 API. The first rule that matches applies.",
  none: "No rules.",
  editable,
  columns: [
    ["Origins", originsOf, "wrap"],
    ["Methods", listOf("AllowedMethod"), "wrap"],
    ["Request headers", listOf("AllowedHeader"), "wrap minor"],
  ],
});
