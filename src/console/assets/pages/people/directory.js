// What the pages of users, groups and policies share: their lists, and links between them.

import { get, request } from "../../api/http.js";
import { may, session } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { messageOf } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { confirmDialog, formDialog } from "../../ui/dialog.js";
import { body, button, card, iconButton, link, muted, row } from "../../ui/elements.js";
import { field, select } from "../../ui/form.js";
import { act, toast } from "../../ui/toast.js";

/** @import { Group, Policy, Tenant, User } from "../../api/types.js" */

/** @typedef {"users" | "groups" | "policies"} Kind */

const SINGULAR = { users: "User", groups: "Group", policies: "Policy" };

/** @returns {Promise<User[]>} */
export const fetchUsers = async () => (await get("/v1/users")).users;

/** @returns {Promise<Group[]>} */
export const fetchGroups = async () => (await get("/v1/groups")).groups;

/** @returns {Promise<Policy[]>} */
export const fetchPolicies = async () => (await get("/v1/policies")).policies;

/** @returns {Promise<Tenant[]>} */
export const fetchTenants = async () => (await get("/v1/tenants")).tenants;

/** @param {string} name */
const tenantOf = (name) => (name.includes("/") ? name.split("/")[0] : "default");

/**
 * The name that the server gives to what the user creates.
 * @param {string} name
 */
export const qualified = (name) =>
  (name.includes("/") || session?.tenant === "default" ? name : `${session?.tenant}/${name}`);

export const nameField = () => field("Name", "name", {
  required: true,
  hint: "Letters, digits and any of + = , . @ _ -"
    + (may("ManageTenants") ? "\nIn a tenant, write TENANT/NAME." : ""),
});

/**
 * @param {Kind} kind
 * @param {string[]} names
 */
export const nameLinks = (kind, names) => (names.length === 0
  ? muted("–")
  : row(names.map((name) => h("a.badge", { href: href([kind, name]) }, name))));

/**
 * @param {Kind} kind
 * @param {string} name
 * @param {string} text what deleting means
 */
export function deleteButton(kind, name, text) {
  const title = `Delete ${SINGULAR[kind].toLowerCase()}`;
  return button(title, () => confirmDialog({
    title,
    text: `Delete "${name}"? ${text}`,
    done: `${SINGULAR[kind]} deleted.`,
    run: () => request("DELETE", `/v1/${kind}/${encodeURIComponent(name)}`)
      .then(() => () => navigate(href([kind]))),
  }), { icon: "trash", kind: "danger" });
}

/**
 * @typedef {object} Relation
 * @property {string} title
 * @property {string} owner the user or group whose page this is
 * @property {Kind} kind what is related to it
 * @property {string[]} names
 * @property {string} none the text if there are no names
 * @property {string} add the label of the button that adds one
 * @property {(name: string) => string} url PUT adds the name, and DELETE removes it
 */

/** @param {Relation} relation */
async function addRelated({ owner, kind, names, add, url }) {
  /** @type {{ name: string }[]} */
  const all = (await get(`/v1/${kind}`))[kind];
  // Groups and their members share a tenant. For policies, the server knows what is allowed.
  const choices = all.map(({ name }) => name).filter((name) =>
    !names.includes(name) && (kind === "policies" || tenantOf(name) === tenantOf(owner)));
  if (choices.length === 0) throw new Error(`There are no more ${kind} to choose from.`);
  formDialog({
    title: add,
    fields: select(SINGULAR[kind], "name", choices),
    action: "Save",
    done: "Saved.",
    run: ({ name }) => request("PUT", url(name)),
  });
}

/**
 * The groups of a user, the members of a group, or the policies of either.
 * @param {Relation} relation
 */
export function relationCard(relation) {
  const { title, kind, names, none, add, url } = relation;
  const editable = may("ManageUsers");
  const choose = () => addRelated(relation).catch((error) => toast("bad", messageOf(error)));
  /** @param {string} name */
  const chip = (name) => h("span.chip", { key: name },
    link(name, href([kind, name])),
    editable && iconButton("close", `Remove ${name}`,
      () => act(() => request("DELETE", url(name)), "Removed.")));
  return card({ title, actions: editable && button(add, choose, { kind: "small" }) },
    body(names.length > 0 ? row(names.map(chip)) : muted(none)));
}
