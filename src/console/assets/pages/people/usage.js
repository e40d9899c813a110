// What tenants, users, buckets and namespaces store, and their quotas.

import { h } from "../../lib/dom.js";
import { capitalize } from "../../lib/format.js";
import { card, empty, notice, page, row, stack } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { namedTable } from "../../ui/table.js";
import { fetchUsage, hasRates, quotaButton, rates, usedBytes, usedObjects } from "./quota.js";

/** @import { Scope, Use } from "../../api/types.js" */

/** @type {Scope[]} */
const SCOPES = ["tenant", "user", "bucket", "namespace"];

/**
 * @param {Scope} scope
 * @param {Use[]} uses
 */
function scopeCard(scope, uses) {
  const title = `${capitalize(scope)}s`;
  return card({ title }, namedTable(title, uses.toSorted((a, b) => b.bytes - a.bytes), [
    ["Name", ({ name }) => h("span.name", name), "main"],
    hasRates(scope)
      ? ["Rate", ({ quota }) => rates(quota), "minor"]
      : ["Owner", ({ owner }) => owner, "minor"],
    ["Objects", usedObjects, "number minor even"],
    ["Storage", usedBytes, "number even"],
    ["Actions", (use) => row(quotaButton(scope, use)), "actions"],
  ]));
}

export const usagePage = () => page({
  title: "Usage",
  about: "What is stored, including versions and unfinished uploads. The largest come first.",
}, load(fetchUsage, (usage) => {
  const scopes = SCOPES.filter((scope) => usage[`${scope}s`].length > 0);
  return stack(
    !usage.counted && notice("info", "Counting is not finished, so some numbers are too low."),
    scopes.length === 0 && card({}, empty("gauge", "Nothing is stored yet")),
    scopes.map((scope) => scopeCard(scope, usage[`${scope}s`])));
}, { every: 5000 }));
