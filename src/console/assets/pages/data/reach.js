// Who can reach a bucket or namespace, and whether a bucket is public.

import { get } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { capitalize, date, list, plural } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { badge, body, card, link, muted, notice, row, stack } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { PAGE_SIZE, paged } from "../../ui/table.js";
import { warningNotice } from "../people/policy-text.js";

/** @import { AccessOfKey, AccessPage, AccessPrincipal } from "../../api/types.js" */
/** @import { AccessRule, AccessScope } from "../../api/types.js" */
/** @typedef {AccessPrincipal & Partial<AccessOfKey>} PrincipalOrKey */
/** @import { Child } from "../../lib/dom.js" */

/** @typedef {{ bucket: string } | { namespace: string }} Subject */

/** Above this, the actions of a scope are folded. */
const MAX_ACTIONS = 6;

/** @type {Record<string, string>} */
const KINDS = {
  anonymous: "Public", authenticated: "Public", root: "Root", user: "User", role: "Role",
  sso_user: "Single sign-on", group: "Group", other_tenant: "User of another tenant", key: "Key",
};

/** @type {Record<string, string>} */
const SOURCES = {
  root: "being root", ownership: "ownership", acl: "the bucket's ACL", policy: "the policy",
  bucket_policy: "the bucket policy", inline_policy: "the inline policy",
  key_policy: "the key's policy", inherited_policy: "a policy that the key has inherited",
};

/** @param {boolean | undefined} isPublic undefined: it could not be found out */
export function publicBadge(isPublic) {
  if (isPublic === undefined) return badge("May be public");
  return isPublic && badge("Public bucket", "bad");
}

/**
 * @param {string} [prefix]
 * @returns {Promise<Set<string> | undefined>} undefined if the request fails
 */
export const fetchPublicBuckets = (prefix) =>
  get("/v1/access/public", { prefix }).then(({ buckets }) => new Set(buckets), () => undefined);

/** @param {string} bucket */
export const publicMark = (bucket) => load(() => fetchPublicBuckets(bucket),
  (names) => publicBadge(names?.has(bucket)), { quiet: true });

/** @param {{ statement?: number, sid?: string }} rule */
const statementOf = ({ statement, sid }) =>
  statement && `statement ${statement}${sid ? ` ("${sid}")` : ""}`;

/** @param {{ condition?: string }} rule */
const conditionOf = ({ condition }) =>
  condition && h("li", "Condition: ", h("span.mono.name", condition));

/** @param {AccessScope} scope */
function scopeLine({ actions, can, keys, except = [], conditional }) {
  const patterns = (/** @type {string[]} */ texts) =>
    texts.map((text, index) => [index > 0 && ", ", h("span.mono.name", text)]);
  const whole = actions[0].startsWith("kv:") ? "the namespace" : "the bucket";
  const where = [
    " on ",
    keys === undefined ? whole : keys === "*" ? "all keys" : patterns([keys]),
    except.length > 0 && [" except ", patterns(except)],
    conditional && [" ", badge("Depends on the request", "info")],
  ];
  return h("li", actions.length <= MAX_ACTIONS
    ? [patterns(actions), where]
    : h("details",
      h("summary", `${plural(actions.length, "action")} (${can.join(", ")})`, where),
      h("p.mono.muted", actions.join(", "))));
}

/**
 * @param {string} verb
 * @param {AccessRule} rule
 */
function ruleItem(verb, rule) {
  const { source, policy, groups = [] } = rule;
  return h("div",
    h("p.name", h("strong", verb), ` by ${SOURCES[source] ?? source}`,
      policy && [" ", source === "policy" ? link(policy, href(["policies", policy])) : policy],
      groups.length > 0 && ` of the ${groups.length > 1 ? "groups" : "group"} ${list(groups)}`,
      rule.from_sign_in && " (last sign-in)",
      rule.statement && `, ${statementOf(rule)}`),
    h("ul", rule.scopes.map(scopeLine), conditionOf(rule)));
}

/** @param {PrincipalOrKey} principal */
function principalName({ kind, name, key_name: label }) {
  if (kind === "anonymous") return "Everybody, without credentials";
  if (kind === "authenticated") return "Every user of every tenant";
  if (kind === "key") return [h("span.mono", name), label && ` ${label}`];
  if (kind === "root") return name;
  if (kind === "other_tenant") return h("span.mono", name);
  return link(name, href([kind === "group" ? "groups" : "users", name]));
}

/**
 * @param {PrincipalOrKey} principal
 * @param {string} owner
 * @returns {Child}
 */
function principalItem(principal, owner) {
  const { kind, name, can, state, expires, trust = [], keys = [], other_keys: others } = principal;
  return h("li", { key: `${kind} ${name}` },
    h("div.spread",
      row(h("h3.name", principalName(principal)),
        badge(KINDS[kind] ?? kind, KINDS[kind] === "Public" ? "bad" : undefined),
        name === owner && kind !== "group" && kind !== "key" && badge("Owner", "info"),
        state && state !== "active" && badge(capitalize(state), "warn"),
        state === "active" && expires && badge(`Until ${date(expires)}`)),
      muted(capitalize(can.join(", ") || "nothing"))),
    principal.grants.map((rule) => ruleItem("Allowed", rule)),
    principal.limits.map((rule) => ruleItem("Limited", rule)),
    principal.denials.map((rule) => ruleItem("Denied", rule)),
    principal.approximate
      && muted("The policies are too large to compare in full: it may have less access."),
    trust.map((statement) => h("div",
      h("p.name", h("strong", `May ${statement.effect === "Allow" ? "be" : "not be"} assumed`),
        " by ", h("span.mono", statement.principals.join(", ")),
        ` (trust policy, ${statementOf(statement)})`),
      statement.condition && h("ul", conditionOf(statement)))),
    keys.length > 0 && h("ul.principals", keys.map((key) => principalItem(key, owner))),
    others ? muted(`${plural(others, "key has", "keys have")} all of this access.`) : null);
}

/**
 * The server may end a page early, so this asks until it has a full one.
 * @param {Subject} subject
 * @param {string | undefined} after
 */
async function fetchReach(subject, after) {
  /** @type {AccessPrincipal[]} */
  const principals = [];
  for (;;) {
    const limit = PAGE_SIZE - principals.length;
    /** @type {AccessPage} */
    const reach = await get("/v1/access", { ...subject, after, limit });
    principals.push(...reach.principals);
    after = reach.next ?? undefined;
    if (!after || principals.length >= PAGE_SIZE) return { ...reach, principals, next: after };
  }
}

/** @param {Subject} subject */
export const reachView = (subject) => paged(
  (/** @type {string | undefined} */ after) => fetchReach(subject, after),
  (reach) => stack(
    warningNotice(reach.warnings, "The bucket policy"),
    card({
      title: "Who can reach it",
      about: `Its owner is ${reach.owner}. Users who can do only what every user can are left out.`,
    }, reach.principals.length === 0
      ? body(muted("Nobody else."))
      : h("ul.principals", reach.principals.map((each) => principalItem(each, reach.owner)))),
    notice("info", h("strong", "Not checked"),
      h("ul", reach.not_checked.map((text) => h("li", text))))));
