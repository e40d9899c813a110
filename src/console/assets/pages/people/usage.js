// What tenants, users, buckets and namespaces store, and their quotas.

import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { capitalize } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { card, empty, notice, page, row, stack } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { namedTable } from "../../ui/table.js";
import { publicBadge } from "../data/reach.js";
import { fetchUsage, hasRates, quotaButton, rates, usedBytes, usedObjects } from "./quota.js";

/** @import { Usage } from "../../api/types.js" */
/** @import { Scope } from "./quota.js" */

/** @type {Scope[]} */
const SCOPES = ["tenant", "user", "bucket", "namespace"];

/**
 * The list of buckets shows an administrator only those that it may use itself.
 * @param {Scope} scope
 * @param {string} name
 */
const accessLink = (scope, name) => !hasRates(scope) && may("ViewUsers") && h("a.button.small",
  { href: href([`${scope}s`, name, "access"]), "aria-label": `Access to ${name}` }, "Access");

/**
 * @param {Scope} scope
 * @param {Usage[]} uses
 */
function scopeCard(scope, uses) {
  const title = `${capitalize(scope)}s`;
  return card({ title }, namedTable(title, uses.toSorted((a, b) => b.bytes - a.bytes), [
    ["Name", (use) => row(h("span.name", use.name), publicBadge(use.public ?? false)), "main"],
    hasRates(scope)
      ? ["Rate", ({ quota }) => rates(quota), "minor"]
      : ["Owner", ({ owner }) => owner, "minor"],
    ["Objects", usedObjects, "number minor even"],
    ["Storage", usedBytes, "number even"],
    ["Actions", (use) => row(accessLink(scope, use.name), quotaButton(scope, use)), "actions"],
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
