// The list of user policies, and one policy with its text.

import { path, request } from "../../api/http.js";
import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { date, indented } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { formDialog, requireUnchanged } from "../../ui/dialog.js";
import {
  body, button, card, codeBlock, empty, facts, itemLink, muted, page, row, stack,
} from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { namedTable } from "../../ui/table.js";
import { deleteButton, fetchPolicies, nameField, nameLinks, qualified } from "./directory.js";
import { policyArea, savePolicy, warningBadge, warningNotice } from "./policy-text.js";

const EXAMPLE = JSON.stringify({
  Version: "2012-10-17",
  Statement: [{
    Effect: "Allow",
    Action: ["s3:GetObject", "s3:ListBucket"],
    Resource: ["arn:aws:s3:::BUCKET", "arn:aws:s3:::BUCKET/*"],
  }],
}, null, 2);

/** @param {string} value */
const policyField = (value) => policyArea("text", {
  value, required: true, hint: "AWS's IAM policy language, without Principal.",
});

function createPolicy() {
  formDialog({
    title: "Create policy",
    wide: true,
    fields: [nameField(), policyField(EXAMPLE)],
    action: "Create",
    done: "Policy created.",
    async run({ name, text }) {
      // PUT would silently replace it.
      if ((await fetchPolicies()).some((policy) => policy.name === qualified(name))) {
        throw new Error("A policy of this name exists already.");
      }
      await savePolicy(path`/v1/policies/${name}`, text);
      return () => navigate(href(["policies", qualified(name)]));
    },
  });
}

const policiesPage = () => page({
  title: "Policies",
  about: "A user with policies may do what they allow, unless any policy denies it.",
  actions: may("ManageUsers")
    && button("Create policy", createPolicy, { icon: "plus", kind: "primary" }),
}, card({}, load(fetchPolicies, (policies) => (policies.length === 0
  ? empty("shield", "No policies yet")
  : namedTable("Policies", policies, [
    ["Name", ({ name, warnings }) =>
      row(itemLink("shield", name, href(["policies", name])), warningBadge(warnings)), "main"],
    ["Users", ({ users }) => users.length, "number"],
    ["Groups", ({ groups }) => groups.length, "number"],
    ["Changed", ({ changed }) => (changed ? date(changed) : muted("Built in")), "minor"],
  ])))));

/** @param {string} name */
function policyDetails(name) {
  const url = () => path`/v1/policies/${name}`;
  const fetchText = () => request("GET", url()).then((response) => response.text()).then(indented);
  const fetch = () => Promise.all([fetchText(), fetchPolicies()]);
  /** @param {string} current */
  const edit = (current) => formDialog({
    title: `Edit ${name}`,
    wide: true,
    fields: policyField(current),
    action: "Save",
    done: "Policy saved.",
    async run({ text }) {
      requireUnchanged(current, await fetchText());
      await savePolicy(url(), text);
    },
  });
  return load(fetch, ([text, policies]) => {
    const policy = policies.find((candidate) => candidate.name === name);
    return stack(
      warningNotice(policy?.warnings),
      h("div.columns.with-aside",
        card({
          title: "Text",
          actions: may("ManageUsers") && button("Edit policy", () => edit(text), { kind: "small" }),
        }, body(codeBlock(text, "Policy"))),
        card({ title: "Attached to" }, body(facts([
          ["Users", nameLinks("users", policy?.users ?? [])],
          ["Groups", nameLinks("groups", policy?.groups ?? [])],
        ])))),
      may("ManageUsers") && policy?.changed
        && row(deleteButton("policies", name, "It must not be attached to anyone.")));
  });
}

/** @param {import("../../lib/router.js").Route} route */
export function policiesSection({ path: [name] }) {
  if (name === undefined) return policiesPage();
  return page({
    title: name,
    trail: [["Policies", href(["policies"])]],
    actions: h("a.button", { href: href(["access"]) }, "Check access"),
  }, policyDetails(name));
}
