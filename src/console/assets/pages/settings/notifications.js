// The rules by which a bucket sends its events to webhooks and brokers.

import { h } from "../../lib/dom.js";
import { capitalize, list } from "../../lib/format.js";
import { findAll, textOf } from "../../lib/xml.js";
import { checkbox, field, fieldGroup, select } from "../../ui/form.js";
import { rulesCard, withChildren } from "./rules.js";

/** @import { Tree } from "../../lib/xml.js" */
/** @import { Values } from "../../ui/form.js" */

/** @type {Record<string, string>} */
const EVENTS = {
  "s3:ObjectCreated:*": "Written",
  "s3:ObjectRemoved:*": "Deleted",
  "s3:LifecycleExpiration:*": "Expired",
  "s3:ObjectTagging:*": "Tags changed",
  "s3:ObjectAcl:Put": "ACL changed",
  "s3:LifecycleTransition": "Moved to a tier",
  "s3:ObjectRestore:*": "Restored from a tier",
  "s3:Replication:OperationFailedReplication": "Replication failed",
};

/** @param {Element | undefined} rule "Queue", "Topic" or "CloudFunction", which work alike */
const kindOf = (rule) => rule?.localName.replace("Configuration", "") ?? "Queue";

/** @param {string} arn as AWS or MinIO write it */
const webhookOf = (arn) => arn.split(":").at(arn.startsWith("arn:minio:") ? -2 : -1) ?? arn;

/** @param {Values} values */
const eventsIn = (values) => Object.keys(values).filter((name) => name.startsWith("s3:"));

/**
 * @param {Element | undefined} rule
 * @returns {Values}
 */
const read = (rule) => ({
  id: textOf(rule, "Id"),
  arn: textOf(rule, kindOf(rule)),
  ...Object.fromEntries(findAll(rule, "FilterRule")
    .map((filter) => [textOf(filter, "Name"), textOf(filter, "Value")])),
  ...Object.fromEntries(findAll(rule, "Event").map(({ textContent }) => [textContent, "on"])),
});

/**
 * @param {string[]} webhooks
 * @param {Values} values
 */
function fields(webhooks, values) {
  const others = webhooks.filter((name) => name !== webhookOf(values.arn));
  const arns = [values.arn, ...others.map((name) => `arn:aws:sqs:::${name}`)].filter(Boolean);
  const events = new Set([...Object.keys(EVENTS), ...eventsIn(values)]);
  return [
    h("div.halves",
      select("Webhook or broker", "arn", arns.map((arn) => [arn, webhookOf(arn)])),
      field("Name", "id", { value: values.id, required: true })),
    fieldGroup("Events of objects", h("div.halves", [...events].map((event) =>
      checkbox(EVENTS[event] ?? event, event, undefined, event in values)))),
    h("div.halves",
      field("Prefix", "prefix", { value: values.prefix, placeholder: "Any" }),
      field("Suffix", "suffix", { value: values.suffix, placeholder: "Any" })),
  ];
}

/** @type {import("./rules.js").RuleSetting["write"]} */
function write(values, rule) {
  if (eventsIn(values).length === 0) throw new Error("Choose at least one event.");
  /** @type {Tree[]} */
  const filters = ["prefix", "suffix"].filter((name) => values[name])
    .map((name) => ["FilterRule", [["Name", name], ["Value", values[name]]]]);
  return [`${kindOf(rule)}Configuration`, withChildren(rule, {
    Id: [values.id],
    [kindOf(rule)]: [values.arn],
    Event: eventsIn(values),
    Filter: filters.length > 0 ? [[["S3Key", filters]]] : [],
  })];
}

/** @param {Element} rule */
function scopeOf(rule) {
  const { prefix, suffix } = read(rule);
  const parts = [prefix && `prefix "${prefix}"`, suffix && `suffix "${suffix}"`].filter(Boolean);
  return h("span.name", capitalize(list(parts) || "all objects"));
}

/**
 * @param {string} bucket
 * @param {boolean} editable
 * @param {string[]} webhooks
 */
export const notificationsCard = (bucket, editable, webhooks) => rulesCard({
  bucket,
  name: "notification",
  root: "NotificationConfiguration",
  neverDeleted: true,
  noun: "event rule",
  nameOf: (rule) => textOf(rule, "Id"),
  read,
  fields: (values) => fields(webhooks, values),
  write,
}, {
  title: "Events",
  about: "Tells a webhook, Kafka or NATS about changes of objects.",
  none: editable && webhooks.length === 0
    ? ["No rules. An operator must first name a webhook in the setting ",
      h("code", "notifications.webhooks"), ", or add a broker with ",
      h("code", "drumlin admin remote add"), "."]
    : "No rules.",
  editable,
  addable: editable && webhooks.length > 0,
  columns: [
    ["Rule", (rule) => h("span.name", textOf(rule, "Id")), "wrap"],
    ["Sent to", (rule) => webhookOf(read(rule).arn)],
    ["Events", (rule) => eventsIn(read(rule)).map((event) => EVENTS[event] ?? event).join(", "),
      "wrap minor"],
    ["Applies to", scopeOf, "wrap minor"],
  ],
});
