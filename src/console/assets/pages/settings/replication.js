// Where a bucket's versions are copied to. The rules are only shown. docs/REMOTES.md explains them.

import { getSetting } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { capitalize, list } from "../../lib/format.js";
import { findAll, textOf } from "../../lib/xml.js";
import { badge, body, card, muted } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";

/**
 * @param {Element} rule
 * @param {string} name of an element that has a Status
 */
const switchOf = (rule, name) => textOf(findAll(rule, name).at(0), "Status");

/** @param {Element} rule its own Status, which need not be the first below it */
const isEnabled = (rule) => [...rule.children]
  .some(({ localName, textContent }) => localName === "Status" && textContent === "Enabled");

/** @param {Element} rule */
function destinationOf(rule) {
  // arn:aws:s3:::NAME, or arn:minio:replication:REGION:NAME:BUCKET
  const parts = textOf(rule, "Bucket").trim().split(":");
  return h("span.name", parts[parts[1] === "minio" ? 4 : 5]);
}

/** @param {Element} rule */
function filterOf(rule) {
  const prefix = textOf(rule, "Prefix");
  const tags = findAll(rule, "Tag")
    .map((tag) => `tag ${textOf(tag, "Key")}=${textOf(tag, "Value")}`);
  const conditions = [...(prefix ? [`prefix "${prefix}"`] : []), ...tags];
  return h("span.name", conditions.length > 0 ? capitalize(list(conditions)) : "All objects");
}

/** @param {Element} rule */
function copiedBy(rule) {
  // Rules of the first form, without a Filter, copy delete markers unless they say otherwise.
  const markers = switchOf(rule, "DeleteMarkerReplication")
    || (findAll(rule, "Filter").length === 0 && "Enabled");
  const existing = switchOf(rule, "ExistingObjectReplication") === "Enabled";
  return list([
    existing ? "New and existing versions" : "New versions",
    ...(markers === "Enabled" ? ["delete markers"] : []),
    ...(switchOf(rule, "DeleteReplication") === "Enabled" ? ["permanent deletes"] : []),
  ]);
}

/** @param {Element[]} rules */
const rulesTable = (rules) => table("Rules of Replication", rules, (rule) => rules.indexOf(rule), [
  ["Rule", (rule) => h("span.name", textOf(rule, "ID")), "wrap minor"],
  ["To", destinationOf, "wrap"],
  ["Applies to", filterOf, "wrap"],
  ["Copies", copiedBy, "wrap minor"],
  ["State", (rule) => (isEnabled(rule) ? badge("On", "good") : badge("Off"))],
]);

/** @param {string} bucket */
export const replicationCard = (bucket) => card({
  title: "Replication",
  about: "Copies versions to buckets of other servers. Change the rules with an S3 client.",
}, load(async () => findAll(await getSetting({ bucket }, "replication"), "Rule"),
  (rules) => (rules.length === 0 ? body(muted("No rules.")) : rulesTable(rules))));
