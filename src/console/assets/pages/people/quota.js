// Usage and quotas, as they appear on the pages of buckets, namespaces, users and tenants.

import { get, request } from "../../api/http.js";
import { may, session } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { BYTE_UNITS, bytes, count } from "../../lib/format.js";
import { formDialog } from "../../ui/dialog.js";
import { body, button, card, facts, meter, muted } from "../../ui/elements.js";
import { numberField, select } from "../../ui/form.js";
import { load } from "../../ui/load.js";

/** @import { Quota, Usage, UsageReport } from "../../api/types.js" */
/** @typedef {keyof Quota} Limit */
/** @typedef {"tenant" | "user" | "bucket" | "namespace"} Scope */
/** @import { Values } from "../../ui/form.js" */

/** @returns {Promise<UsageReport>} */
export const fetchUsage = () => get("/v1/usage");

/**
 * Without the users who store nothing and have no quota, of which there may be very many.
 * @returns {Promise<UsageReport>}
 */
const fetchShortUsage = () => get("/v1/usage", { "skip-empty-users": true });

/**
 * What fetchShortUsage() has left out.
 * @param {Scope} scope
 * @param {string} name
 * @returns {Usage | undefined}
 */
const emptyUse = (scope, name) => (scope === "user" && (may("ViewUsage") || name === session?.user)
  ? { name, bytes: 0, objects: 0, quota: {} }
  : undefined);

/**
 * For lists that are useful without it: if the usage cannot be had, nothing is found.
 * @param {Scope} scope
 * @returns {Promise<{ get: (name: string) => Usage | undefined }>}
 */
export async function usageByName(scope) {
  const usage = await fetchShortUsage().catch(() => undefined);
  const uses = new Map(usage?.[`${scope}s`].map((use) => [use.name, use]));
  return { get: (name) => uses.get(name) ?? (usage && emptyUse(scope, name)) };
}

/**
 * @param {number} used
 * @param {number | undefined} limit
 * @param {(value: number) => string} format
 */
function amount(used, limit, format) {
  if (limit === undefined) return format(used);
  return h("div.amount", h("span", format(used), muted(` of ${format(limit)}`)),
    meter(limit === 0 ? 1 : used / limit, "Share of the quota"));
}

/** @param {Usage | undefined} use */
export const usedBytes = (use) => (use ? amount(use.bytes, use.quota.bytes, bytes) : "–");

/** @param {Usage | undefined} use */
export const usedObjects = (use) => (use ? amount(use.objects, use.quota.objects, count) : "–");

/** @param {Quota} quota */
export function rates({ requests_per_s: requests, bytes_per_s: traffic }) {
  const limits = [
    requests !== undefined && `${count(requests)} requests/s`,
    traffic !== undefined && `${bytes(traffic)}/s`,
  ];
  return limits.filter(Boolean).join(", ") || muted("No limit");
}

/** @param {Scope} scope */
export const hasRates = (scope) => scope === "user" || scope === "tenant";

const OPTIONAL = { min: 0, placeholder: "No limit" };

/**
 * A number with a unit. An existing value gets the largest unit that expresses it exactly.
 * @param {string} label
 * @param {Limit} name
 * @param {number | undefined} value
 * @param {number} usual the exponent of the unit for a new value
 */
function bytesField(label, name, value, usual) {
  const unit = value ? BYTE_UNITS.findLastIndex((_, power) => value % 1024 ** power === 0) : usual;
  return h("div.pair",
    numberField(label, name, { ...OPTIONAL, step: "any", value: value && value / 1024 ** unit }),
    select("Unit", `${name}_unit`, BYTE_UNITS.map((text, power) => [power, text]),
      { value: unit, "aria-label": `Unit of ${label.toLowerCase()}` }));
}

/**
 * @param {Scope} scope
 * @param {Quota} quota
 */
export const quotaFields = (scope, quota) => [
  bytesField("Storage", "bytes", quota.bytes, 3),
  numberField("Objects", "objects", { ...OPTIONAL, value: quota.objects }),
  hasRates(scope) && [
    numberField("Requests per second", "requests_per_s",
      { ...OPTIONAL, value: quota.requests_per_s }),
    bytesField("Traffic per second", "bytes_per_s", quota.bytes_per_s, 2),
  ],
];

/** @type {Limit[]} */
const LIMITS = ["bytes", "objects", "requests_per_s", "bytes_per_s"];

/**
 * Saves those limits of quotaFields() that differ from the earlier quota.
 * @param {Scope} scope
 * @param {string} name
 * @param {Values} values
 * @param {Quota} before
 */
export async function saveQuota(scope, name, values, before) {
  const changes = LIMITS.flatMap((limit) => {
    const factor = 1024 ** Number(values[`${limit}_unit`] ?? 0);
    const value = values[limit] ? Math.round(Number(values[limit]) * factor) : undefined;
    return value === before[limit] ? [] : [[limit, value ?? "none"]];
  });
  if (changes.length === 0) return;
  await request("PUT", "/v1/quotas", { query: { [scope]: name, ...Object.fromEntries(changes) } });
}

/**
 * @param {Scope} scope
 * @param {Usage} use
 */
export function quotaButton(scope, { name, quota }) {
  // Root and the default tenant have no quota, and a tenant cannot change its own.
  const editable = scope === "tenant"
    ? name !== "default" && may("ManageTenants")
    : scope !== "user" || name !== "root";
  return editable && may("ManageQuotas") && button("Edit quota", () => formDialog({
    title: `Quota of ${name}`,
    fields: [
      h("p.muted", "Versions and unfinished uploads count. Deleting always works."),
      quotaFields(scope, quota),
    ],
    action: "Save",
    done: "Quota saved.",
    run: (values) => saveQuota(scope, name, values, quota),
  }), { kind: "small", about: `of ${name}` });
}

/**
 * @param {Scope} scope
 * @param {string} name
 */
export function quotaCard(scope, name) {
  return card({ title: "Usage and quota" }, load(fetchShortUsage, (usage) => {
    const use = usage[`${scope}s`].find((candidate) => candidate.name === name)
      ?? emptyUse(scope, name);
    if (!use) return body(muted("The usage is not counted yet, or you may not see it."));
    /** @type {Parameters<typeof facts>[0]} */
    const lines = [["Storage", usedBytes(use)], ["Objects", usedObjects(use)]];
    if (hasRates(scope)) lines.push(["Rate", rates(use.quota)]);
    return body(facts(lines), h("div", quotaButton(scope, use)));
  }, { every: 5000 }));
}
