// Access keys: those of a user, for administrators, and the page of one's own.

import { get, path, request } from "../../api/http.js";
import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { date } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { copyField } from "../../ui/copy.js";
import { confirmDialog, formDialog, resultDialog } from "../../ui/dialog.js";
import {
  badge, body, button, card, codeBlock, facts, iconButton, muted, notice, page, row,
} from "../../ui/elements.js";
import { field } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";
import { act } from "../../ui/toast.js";
import { withPolicyLine } from "./policy-errors.js";
import { policyArea, policyBlock, reportWarnings, warningNotice } from "./policy-text.js";

/** @import { AccessKey } from "../../api/types.js" */
/** @import { Values } from "../../ui/form.js" */

/** @type {Values} what the API takes for a field that is left empty */
const EMPTY = { name: "", description: "", expires: "never", policy: "none" };

/** @param {AccessKey} [key] */
const valuesOf = (key) => ({
  name: key?.name ?? "",
  description: key?.description ?? "",
  expires: key?.expires ?? "",
  policy: key?.policy ?? "",
});

/** @param {Values} values */
const keyFields = ({ name, description, expires, policy }) => [
  field("Name", "name", { value: name, hint: "To recognize the key by." }),
  field("Description", "description", { value: description }),
  field("Expires", "expires", {
    value: expires,
    placeholder: "Never",
    hint: "A duration such as 90d, or a date such as 2030-01-31.",
  }),
  policyArea("policy", {
    value: policy,
    rows: 7,
    placeholder: "None",
    hint: "With a policy, the key may do only what both it and the user's rights allow.",
  }),
];

/**
 * The fields that the user has changed, as the API takes them.
 * @param {Values} values
 * @param {Values} before
 */
function changes(values, before) {
  const plain = (/** @type {string} */ text) => text.replaceAll("\r\n", "\n").trim();
  return Object.fromEntries(Object.keys(EMPTY)
    .filter((name) => plain(values[name]) !== plain(before[name]))
    .map((name) => [name, plain(values[name]) || EMPTY[name]]));
}

/** @param {string} url */
const createKey = (url) => formDialog({
  title: "Create access key",
  wide: true,
  fields: keyFields(valuesOf()),
  action: "Create",
  async run(values) {
    const json = changes(values, valuesOf());
    const response = await withPolicyLine(request("POST", url, { json }));
    const key = await response.json();
    const warning = response.headers.get("x-drumlin-warning");
    return () => resultDialog("New access key",
      notice("warn", "Copy the secret key now. It is not shown again."),
      copyField("Access key", key.access_key),
      copyField("Secret key", key.secret_key),
      warning && warningNotice([warning], "Its policy"),
      key.expires && h("p", `It expires on ${date(key.expires)}.`),
      key.limited && !json.policy
        && h("p", "It is limited by the policy of the key with which you signed in."));
  },
});

/** @param {AccessKey} key */
const editKey = (key) => formDialog({
  title: `Edit key ${key.access_key}`,
  wide: true,
  fields: keyFields(valuesOf(key)),
  action: "Save",
  done: "Key saved.",
  async run(values) {
    const json = changes(values, valuesOf(key));
    if (Object.keys(json).length === 0) return;
    const url = path`/v1/keys/${key.access_key}/update`;
    reportWarnings(await withPolicyLine(request("POST", url, { json })));
  },
});

/** @param {AccessKey} key */
function keyState({ state, expired }) {
  if (expired) return badge("Expired", "warn");
  return state === "active" ? badge("Active", "good") : badge("Disabled", "warn");
}

/** @param {AccessKey} key */
const expiry = ({ expires }) => (expires ? date(expires) : muted("Never"));

/** @param {AccessKey} key */
const lastUse = ({ last_used: time }) => (time ? date(time) : muted("Not recorded"));

/** @param {AccessKey} key */
const showKey = (key) => resultDialog(`Key ${key.access_key}`,
  facts([
    ["Name", key.name || muted("–")],
    ["Description", key.description || muted("–")],
    ["State", keyState(key)],
    ["Created", date(key.created)],
    ["Expires", expiry(key)],
    ["Last used", lastUse(key)],
  ]),
  key.policy && [h("h3", "Policy"), policyBlock(key.policy, "Policy")],
  key.inherited_policies.length > 0 && h("h3", "Policies of the credentials that created it"),
  key.inherited_policies.map((text) => codeBlock(text, "Inherited policy")),
  may("ViewUsers") && h("a",
    { href: href(["access"], { user: key.user, access_key: key.access_key }) },
    "Check the access of this key"));

/** @param {AccessKey} key */
function keyActions(key) {
  const id = key.access_key;
  const active = key.state === "active";
  const toggle = () => act(
    () => request("POST", path`/v1/keys/${id}/${active ? "disable" : "enable"}`),
    active ? "Key disabled." : "Key enabled.");
  const remove = () => confirmDialog({
    title: "Delete key",
    text: `Clients that use ${id} lose their access, and its sessions end. This cannot be undone.`,
    done: "Key deleted.",
    run: () => request("DELETE", path`/v1/keys/${id}`),
  });
  return [
    button(active ? "Disable" : "Enable", toggle, { kind: "small", about: `key ${id}` }),
    iconButton("edit", `Edit key ${id}`, () => editKey(key)),
    iconButton("trash", `Delete key ${id}`, remove),
  ];
}

/** @param {AccessKey} key */
const keyNames = (key) => h("div",
  row(h("span.mono.name", key.access_key),
    (key.policy || key.inherited_policies.length > 0) && badge("Limited by a policy", "info")),
  (key.name || key.description)
    && h("p.muted.name", [key.name, key.description].filter(Boolean).join(": ")));

/**
 * @param {AccessKey[]} keys
 * @param {string | undefined} url where to create one; without it, nothing can be changed
 * @param {string} none the text if there are no keys
 */
export const keysCard = (keys, url, none) => card({
  title: "Access keys",
  actions: url && button("Create key", () => createKey(url), { kind: "small" }),
}, keys.length === 0
  ? body(muted(none))
  : table("Access keys", keys, (key) => key.access_key, [
    ["Access key", keyNames, "main"],
    ["State", keyState],
    ["Expires", expiry, "minor"],
    ["Last used", lastUse, "minor"],
    ["Actions", (key) => row(url && keyActions(key),
      iconButton("info", `Details of key ${key.access_key}`, () => showKey(key))), "actions"],
  ]));

export const myKeysPage = () => page({
  title: "My keys",
  about: "Give each program a key of its own. A key never has more rights than you.",
}, load(() => get("/v1/keys"), ({ keys }) => keysCard(keys, "/v1/keys", "You have no keys yet.")));
