// The list of users, and one user with keys, groups, policies and quota.

import { get, path, post, request } from "../../api/http.js";
import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { date, messageOf } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { copyField } from "../../ui/copy.js";
import { confirmDialog, formDialog, resultDialog } from "../../ui/dialog.js";
import {
  badge, body, button, card, columns, empty, facts, iconButton, itemLink, muted, notice, page, row,
  stack,
} from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { namedTable, table } from "../../ui/table.js";
import { act, toast } from "../../ui/toast.js";
import { deleteButton, fetchUsers, nameField, nameLinks, relationCard } from "./directory.js";
import { quotaCard, quotaFields, saveQuota, usageByName, usedBytes } from "./quota.js";

/** @import { AccessKey, User } from "../../api/types.js" */

/** @param {{ state: string }} subject */
const stateBadge = ({ state }) =>
  (state === "active" ? badge("Active", "good") : badge("Disabled", "warn"));

function createUser() {
  formDialog({
    title: "Create user",
    fields: [nameField(), may("ManageQuotas") && [h("h3", "Quota"), quotaFields("user", {})]],
    action: "Create",
    done: "User created.",
    async run(values) {
      /** @type {User} */
      const { name } = await post("/v1/users", { json: { name: values.name } });
      // The user exists now, so sending the form again would not help.
      await saveQuota("user", name, values, {})
        .catch((error) => toast("bad", `The quota was not set. ${messageOf(error)}`));
      return () => navigate(href(["users", name]));
    },
  });
}

async function fetchUsersWithUsage() {
  const [users, usage] = await Promise.all([fetchUsers(), usageByName("user")]);
  return users.map((user) => ({ ...user, use: usage.get(user.name) }));
}

const usersPage = () => page({
  title: "Users",
  about: "Give each person and each application a user of its own.",
  actions: may("ManageUsers")
    && button("Create user", createUser, { icon: "plus", kind: "primary" }),
}, card({}, load(fetchUsersWithUsage, (users) => (users.length === 0
  ? empty("user", "No users yet", "With users, root's key can stay in a safe.")
  : namedTable("Users", users, [
    ["Name", ({ name, identity }) => row(
      itemLink("user", name, href(["users", name])), identity && badge("Single sign-on", "info")),
    "main"],
    ["State", stateBadge],
    ["Groups", ({ groups }) => nameLinks("groups", groups), "minor"],
    ["Policies", ({ policies }) => nameLinks("policies", policies), "minor"],
    ["Keys", ({ keys }) => keys.length, "number minor"],
    ["Storage", ({ use }) => usedBytes(use), "number"],
  ])))));

/** @param {string} user */
async function createKey(user) {
  const key = await post(path`/v1/users/${user}/keys`);
  resultDialog("New access key",
    notice("warn", "Copy the secret key now. It is not shown again."),
    copyField("Access key", key.access_key),
    copyField("Secret key", key.secret_key));
}

/** @param {AccessKey} key */
function keyActions({ access_key: id, state }) {
  const active = state === "active";
  const toggle = () => act(
    () => request("POST", path`/v1/keys/${id}/${active ? "disable" : "enable"}`),
    active ? "Key disabled." : "Key enabled.");
  const remove = () => confirmDialog({
    title: "Delete key",
    text: `Clients that use ${id} lose their access. This cannot be undone.`,
    done: "Key deleted.",
    run: () => request("DELETE", path`/v1/keys/${id}`),
  });
  return may("ManageUsers") && row(
    button(active ? "Disable" : "Enable", toggle, { kind: "small", about: `key ${id}` }),
    iconButton("trash", `Delete key ${id}`, remove));
}

/** @param {User} user */
const keysCard = ({ name, keys }) => card({
  title: "Access keys",
  actions: may("ManageUsers")
    && button("Create key", () => act(() => createKey(name)), { kind: "small" }),
}, keys.length === 0
  ? body(muted("No keys. Clients need one to act as this user."))
  : table("Access keys", keys, (key) => key.access_key, [
    ["Access key", (key) => h("span.mono.name", key.access_key), "main"],
    ["State", stateBadge],
    ["Created", (key) => date(key.created), "minor"],
    ["Actions", keyActions, "actions"],
  ]));

/** @param {User} user */
function userDetails(user) {
  const { name } = user;
  const active = user.state === "active";
  const toggle = () => act(
    () => request("POST", path`/v1/users/${name}/${active ? "disable" : "enable"}`),
    active ? "User disabled." : "User enabled.");
  return stack(
    columns(
      card({ title: "Details" }, body(facts([
        ["State", stateBadge(user)],
        ["Tenant", user.tenant],
        ["Signs in with", user.identity ?? "Access keys"],
        ["Created", date(user.created)],
        ["Owner ID", h("span.mono", user.owner_id)],
      ]))),
      quotaCard("user", name)),
    keysCard(user),
    columns(
      relationCard({
        title: "Groups", owner: name, kind: "groups", names: user.groups, add: "Add to group",
        none: "In no group.",
        url: (group) => path`/v1/groups/${group}/members/${name}`,
      }),
      relationCard({
        title: "Policies", owner: name, kind: "policies", names: user.policies,
        add: "Attach policy",
        none: "None. Without any, also through groups, a user has all rights to its own data.",
        url: (policy) => path`/v1/users/${name}/policies/${policy}`,
      })),
    may("ManageUsers") && row(
      button(active ? "Disable user" : "Enable user", toggle),
      deleteButton("users", name, "Its keys stop working. It must own no buckets or namespaces.")));
}

/** @param {import("../../lib/router.js").Route} route */
export function usersSection({ path: [name] }) {
  if (name === undefined) return usersPage();
  return page({
    title: name,
    trail: [["Users", href(["users"])]],
    actions: h("a.button", { href: href(["access"], { user: name }) }, "Check access"),
  }, load(() => get(path`/v1/users/${name}`), userDetails));
}
