// A bucket's lifecycle rules.

import { h } from "../../lib/dom.js";
import { bytes, capitalize, list, plural } from "../../lib/format.js";
import { findAll, textOf } from "../../lib/xml.js";
import { badge, button, row } from "../../ui/elements.js";
import { checkbox, field, fieldGroup, numberField } from "../../ui/form.js";
import { act } from "../../ui/toast.js";
import { rulePreview, tagsIn } from "./lifecycle-preview.js";
import { replaceRule, rulesCard, withChildren } from "./rules.js";

/** @import { Child } from "../../lib/dom.js" */
/** @import { Tree } from "../../lib/xml.js" */
/** @import { Values } from "../../ui/form.js" */

/** @param {Element} rule */
function scopeOf(rule) {
  const prefix = textOf(rule, "Prefix");
  const above = textOf(rule, "ObjectSizeGreaterThan");
  const below = textOf(rule, "ObjectSizeLessThan");
  const parts = [
    prefix && `prefix "${prefix}"`,
    ...findAll(rule, "Tag").map((tag) => `tag ${textOf(tag, "Key")}=${textOf(tag, "Value")}`),
    above && `larger than ${bytes(Number(above))}`,
    below && `smaller than ${bytes(Number(below))}`,
  ];
  return capitalize(list(parts.filter(Boolean)) || "all objects");
}

/**
 * Transitions have fields of the same names as these two, so each is read in its own element.
 * @param {Element | undefined} rule
 */
const expirationsOf = (rule) => ({
  current: findAll(rule, "Expiration")[0],
  older: findAll(rule, "NoncurrentVersionExpiration")[0],
});

/** @param {Element | undefined} rule */
const transitionsOf = (rule) =>
  [...findAll(rule, "Transition"), ...findAll(rule, "NoncurrentVersionTransition")];

/**
 * The day in UTC of an expiration or transition, or "". It may be given in seconds since 1970.
 * @param {Element | undefined} action
 */
function dayOf(action) {
  const text = textOf(action, "Date");
  if (/^\d+$/.test(text)) return new Date(1000 * Number(text)).toISOString().slice(0, 10);
  const hasZone = /T.*[Z+-]/.test(text);
  return hasZone ? new Date(text).toISOString().slice(0, 10) : text.slice(0, 10);
}

/**
 * What an expiration or transition applies to, and when. SDKs leave out days that are 0.
 * @param {Element} action
 */
function dueOf(action) {
  const days = plural(Number(textOf(action, "Days") || textOf(action, "NoncurrentDays")), "day");
  if (!action.localName.startsWith("Noncurrent")) {
    return dayOf(action) ? `objects from ${dayOf(action)}` : `objects after ${days}`;
  }
  const kept = Number(textOf(action, "NewerNoncurrentVersions"));
  return `older versions${kept ? ` beyond the newest ${kept}` : ""} after ${days}`;
}

/** @param {Element} rule */
function effectOf(rule) {
  const { current, older } = expirationsOf(rule);
  const uploads = textOf(rule, "DaysAfterInitiation");
  const parts = [
    (textOf(current, "Days") || dayOf(current)) && dueOf(current),
    older && dueOf(older),
    textOf(rule, "ExpiredObjectDeleteMarker") === "true" ? "lone delete markers" : "",
    uploads && `unfinished uploads after ${plural(Number(uploads), "day")}`,
  ];
  return capitalize(list(parts.filter(Boolean)) || "nothing");
}

/** @param {Element | undefined} rule */
const movesOf = (rule) =>
  list(transitionsOf(rule).map((move) => `${dueOf(move)} to ${textOf(move, "StorageClass")}`));

/**
 * @param {Element | undefined} rule
 * @returns {Values}
 */
function read(rule) {
  const { current, older } = expirationsOf(rule);
  return {
    id: textOf(rule, "ID"),
    prefix: textOf(rule, "Prefix"),
    larger_than: textOf(rule, "ObjectSizeGreaterThan"),
    smaller_than: textOf(rule, "ObjectSizeLessThan"),
    days: textOf(current, "Days"),
    date: dayOf(current),
    noncurrent_days: textOf(older, "NoncurrentDays"),
    keep: textOf(older, "NewerNoncurrentVersions"),
    uploads: textOf(rule, "DaysAfterInitiation"),
    markers: textOf(rule, "ExpiredObjectDeleteMarker").toLowerCase() === "true" ? "on" : "",
    moves: movesOf(rule),
    ...Object.fromEntries(findAll(rule, "Tag").flatMap((tag, index) =>
      [[`tag${index}`, textOf(tag, "Key")], [`value${index}`, textOf(tag, "Value")]])),
  };
}

/**
 * @param {string} bucket
 * @param {Values} values
 */
function fields(bucket, values) {
  /** @type {(make: typeof field, label: string, name: string, more?: object) => Child} */
  const of = (make, label, name, more) => make(label, name, { value: values[name], ...more });
  const tags = [...tagsIn(values), undefined];
  const narrowed = tags.length > 1 || values.larger_than || values.smaller_than;
  return [
    h("div.halves",
      of(field, "Name", "id", { required: true }),
      of(field, "Prefix", "prefix", { placeholder: "All objects" })),
    h("details", { open: Boolean(narrowed) }, h("summary", "Filter by size and tags"),
      h("div.halves",
        of(numberField, "Larger than (bytes)", "larger_than", { min: 0 }),
        of(numberField, "Smaller than (bytes)", "smaller_than"),
        tags.map((_, index) => [
          of(field, `Tag ${index + 1}`, `tag${index}`),
          of(field, `Value of tag ${index + 1}`, `value${index}`),
        ]))),
    values.moves && h("p.muted", `This rule also moves ${values.moves}. Saving keeps that.`),
    fieldGroup("What to delete", h("div.halves",
      of(numberField, "Days until objects are deleted", "days"),
      of(field, "Or from this date on (UTC)", "date", { type: "date" }),
      of(numberField, "Days until older versions are deleted", "noncurrent_days"),
      of(numberField, "Older versions to keep", "keep"),
      of(numberField, "Days until unfinished uploads are deleted", "uploads"),
      checkbox("Lone delete markers", "markers", "Those without any older version.",
        Boolean(values.markers)))),
    rulePreview(bucket),
  ];
}

/**
 * @param {Values} values
 * @param {boolean} moves whether the rule has transitions
 */
function check({ days, date, markers, noncurrent_days: older, keep, uploads }, moves) {
  const expirations = [days, date, markers].filter(Boolean).length;
  if (expirations > 1) {
    throw new Error("Choose only one of days for objects, a date, and lone delete markers. "
      + "The first two also remove such markers.");
  }
  if (keep && !older) throw new Error("Give the days after which the other versions are deleted.");
  if (expirations === 0 && !older && !uploads && !moves) {
    throw new Error("Choose something to delete.");
  }
}

/**
 * @param {Values} values
 * @param {Element | undefined} rule
 * @returns {Tree}
 */
function write(values, rule) {
  check(values, transitionsOf(rule).length > 0);
  /** @type {(pairs: [string, string | undefined][]) => Tree[]} */
  const given = (pairs) => pairs.filter(([, text]) => text);
  /** @param {Tree[]} children */
  const ifAny = (children) => (children.length > 0 ? [children] : []);
  /** @type {Tree[]} */
  const conditions = [
    ...given([["Prefix", values.prefix]]),
    ...tagsIn(values).map(([name, value]) =>
      /** @type {Tree} */ (["Tag", [["Key", name], ["Value", value]]])),
    ...given([
      ["ObjectSizeGreaterThan", values.larger_than], ["ObjectSizeLessThan", values.smaller_than],
    ]),
  ];
  return ["Rule", withChildren(rule, {
    ID: [values.id],
    Prefix: [], // the older form of Filter
    Filter: [conditions.length > 1 ? [["And", conditions]] : conditions],
    Status: [textOf(rule, "Status") || "Enabled"],
    Expiration: ifAny(given([
      ["Days", values.days],
      ["Date", values.date && `${values.date}T00:00:00Z`],
      ["ExpiredObjectDeleteMarker", values.markers && "true"],
    ])),
    NoncurrentVersionExpiration: ifAny(given(
      [["NoncurrentDays", values.noncurrent_days], ["NewerNoncurrentVersions", values.keep]])),
    AbortIncompleteMultipartUpload: ifAny(given([["DaysAfterInitiation", values.uploads]])),
  })];
}

/** @param {Element} rule */
const isEnabled = (rule) => textOf(rule, "Status") === "Enabled";

/**
 * @param {string} bucket
 * @param {boolean} editable
 */
export function lifecycleCard(bucket, editable) {
  /** @type {import("./rules.js").RuleSetting} */
  const setting = {
    bucket,
    name: "lifecycle",
    root: "LifecycleConfiguration",
    noun: "rule",
    nameOf: (rule) => textOf(rule, "ID"),
    read,
    fields: (values) => fields(bucket, values),
    write,
  };
  /** @param {Element} rule */
  const toggle = (rule) => act(() => replaceRule(setting, rule,
    ["Rule", withChildren(rule, { Status: [isEnabled(rule) ? "Disabled" : "Enabled"] })]),
  "Rule saved.");
  return rulesCard(setting, {
    title: "Lifecycle",
    about: "Deletes objects by age, or moves them to a tier.",
    none: "No rules. Objects stay until they are deleted.",
    editable,
    columns: [
      ["Rule", (rule) => row(textOf(rule, "ID"), !isEnabled(rule) && badge("Disabled"))],
      ["Applies to", (rule) => h("span.name", scopeOf(rule)), "wrap"],
      ["Deletes", effectOf, "wrap"],
      ["Moves", (rule) => capitalize(movesOf(rule) || "nothing"), "wrap"],
    ],
    action: (rule) => button(isEnabled(rule) ? "Disable" : "Enable", () => toggle(rule),
      { kind: "small", about: `rule ${textOf(rule, "ID")}` }),
  });
}
