// A bucket's lifecycle rules. Rules that the form cannot express are shown and kept as they are.

import { getSetting, putSetting } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { bytes, capitalize, date, list, plural } from "../../lib/format.js";
import { findAll, textOf, toTree } from "../../lib/xml.js";
import { confirmDialog, formDialog } from "../../ui/dialog.js";
import { badge, body, button, card, iconButton, muted, row } from "../../ui/elements.js";
import { field, numberField } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";
import { act } from "../../ui/toast.js";

/** @import { Tree } from "../../lib/xml.js" */

/** @param {string} bucket */
const fetchRules = async (bucket) => findAll(await getSetting({ bucket }, "lifecycle"), "Rule");

/**
 * Reads the rules afresh, so that the changes of others are kept.
 * @param {string} bucket
 * @param {(rules: Element[]) => Tree[]} change
 */
async function changeRules(bucket, change) {
  const rules = change(await fetchRules(bucket));
  await putSetting({ bucket }, "lifecycle",
    rules.length > 0 ? ["LifecycleConfiguration", rules] : undefined);
}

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

/** @param {Element} rule */
function effectOf(rule) {
  /** @type {(what: string, name: string) => string} */
  const after = (what, name) =>
    textOf(rule, name) && `${what} after ${plural(Number(textOf(rule, name)), "day")}`;
  const kept = textOf(rule, "NewerNoncurrentVersions");
  const parts = [
    after("objects", "Days"),
    textOf(rule, "Date") && `objects from ${date(textOf(rule, "Date"))}`,
    after(kept ? `older versions beyond the newest ${kept}` : "older versions", "NoncurrentDays"),
    textOf(rule, "ExpiredObjectDeleteMarker") === "true" ? "lone delete markers" : "",
    after("unfinished uploads", "DaysAfterInitiation"),
  ];
  return capitalize(list(parts.filter(Boolean)) || "nothing");
}

/** @param {string} bucket */
function addRule(bucket) {
  formDialog({
    title: "Add lifecycle rule",
    fields: [
      field("Name", "id", { required: true }),
      field("Prefix", "prefix", { hint: "If this is empty, the rule applies to all objects." }),
      numberField("Days until objects are deleted", "objects"),
      numberField("Days until older versions are deleted", "versions"),
      numberField("Days until unfinished uploads are deleted", "uploads"),
    ],
    action: "Add",
    done: "Rule added.",
    run({ id, prefix, objects, versions, uploads }) {
      if (!objects && !versions && !uploads) throw new Error("Give at least one number of days.");
      /** @type {(name: string, days: string) => Tree[] | undefined} */
      const period = (name, days) => (days ? [[name, days]] : undefined);
      return changeRules(bucket, (rules) => [...rules.map(toTree), ["Rule", [
        ["ID", id],
        ["Filter", [["Prefix", prefix]]],
        ["Status", "Enabled"],
        ["Expiration", period("Days", objects)],
        ["NoncurrentVersionExpiration", period("NoncurrentDays", versions)],
        ["AbortIncompleteMultipartUpload", period("DaysAfterInitiation", uploads)],
      ]]]);
    },
  });
}

/** @param {Element} rule */
const isEnabled = (rule) => textOf(rule, "Status") === "Enabled";

/**
 * @param {string} bucket
 * @param {Element} rule
 */
function ruleActions(bucket, rule) {
  const id = textOf(rule, "ID");
  const toggle = () => act(() => changeRules(bucket, (rules) => rules.map((other) => {
    if (other.isEqualNode(rule)) {
      findAll(other, "Status")[0].textContent = isEnabled(rule) ? "Disabled" : "Enabled";
    }
    return toTree(other);
  })), "Rule saved.");
  const remove = () => confirmDialog({
    title: "Delete rule",
    text: `Delete the lifecycle rule "${id}"?`,
    done: "Rule deleted.",
    run: () => changeRules(bucket,
      (rules) => rules.filter((other) => !other.isEqualNode(rule)).map(toTree)),
  });
  return row(
    button(isEnabled(rule) ? "Disable" : "Enable", toggle, { kind: "small", about: `rule ${id}` }),
    iconButton("trash", `Delete rule ${id}`, remove));
}

/** @param {string} bucket */
export function lifecycleCard(bucket) {
  return card({
    title: "Lifecycle",
    about: "Deletes objects by age.",
    actions: button("Add rule", () => addRule(bucket), { kind: "small" }),
  }, load(() => fetchRules(bucket), (rules) => (rules.length === 0
    ? body(muted("No rules. Objects stay until they are deleted."))
    : table("Lifecycle rules", rules, (rule) => rules.indexOf(rule), [
      ["Rule", (rule) => row(textOf(rule, "ID"), !isEnabled(rule) && badge("Disabled"))],
      ["Applies to", (rule) => h("span.name", scopeOf(rule)), "wrap"],
      ["Deletes", effectOf, "wrap"],
      ["Actions", (rule) => ruleActions(bucket, rule), "actions"],
    ]))));
}
