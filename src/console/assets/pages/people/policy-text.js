// Policies as text, with the server's warnings about what in them can never match.

import { request } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { capitalize, indented } from "../../lib/format.js";
import { badge, body, card, codeBlock, notice } from "../../ui/elements.js";
import { textArea } from "../../ui/form.js";
import { toast } from "../../ui/toast.js";
import { withPolicyLine } from "./policy-errors.js";

/**
 * The field in which withPolicyLine() selects a line.
 * @param {string} name
 * @param {import("../../ui/form.js").FieldOptions} options
 */
export const policyArea = (name, options) =>
  textArea("Policy", name, { rows: 18, class: "policy", ...options });

/** @param {string[] | undefined} warnings */
export const warningBadge = (warnings) =>
  (warnings?.length ? badge("Has warnings", "warn") : null);

/**
 * @param {string[] | undefined} warnings
 * @param {string} [subject]
 */
export const warningNotice = (warnings, subject = "This policy") => (warnings?.length
  ? notice("warn", h("strong", `${subject} may not do what it seems to`),
    warnings.map((text) => h("p", capitalize(text))))
  : null);

/**
 * @param {string} text
 * @param {string} label
 */
export function policyBlock(text, label) {
  try {
    return codeBlock(indented(text), label);
  } catch {
    return codeBlock(text, label); // as a later release may have stored it
  }
}

/** @param {Response} response to a request that has stored a policy */
export function reportWarnings(response) {
  const warning = response.headers.get("x-drumlin-warning");
  if (warning) toast("bad", `Saved with a warning. ${capitalize(warning)}`);
}

/**
 * @param {string} url
 * @param {string} text
 */
export const savePolicy = (url, text) =>
  withPolicyLine(request("PUT", url, { body: text })).then(reportWarnings);

/** @param {import("../../api/types.js").InlinePolicy[]} policies of a user, group or role */
export const inlinePoliciesCard = (policies) => policies.length > 0 && card({
  title: "Inline policies",
  about: "They count like attached ones. Change them with the IAM API.",
}, body(policies.map(({ name, policy, warnings }) => [
  h("h3.name", name), warningNotice(warnings), policyBlock(policy, `Policy ${name}`),
])));
