// The list of groups, and one group with its members and policies.

import { get, path, post, request } from "../../api/http.js";
import { may, session } from "../../api/session.js";
import { count, date } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { formDialog } from "../../ui/dialog.js";
import {
  badge, button, card, columns, empty, itemLink, notice, page, row, stack,
} from "../../ui/elements.js";
import { field } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { namedTable } from "../../ui/table.js";
import { act } from "../../ui/toast.js";
import { deleteButton, fetchGroups, nameLinks, relationCard } from "./directory.js";
import { inlinePoliciesCard } from "./policy-text.js";

function createGroup() {
  formDialog({
    title: "Create group",
    fields: field("Name", "name", {
      required: true,
      hint: "For single sign-on, as the identity provider writes it. If it has a slash, write "
        + `${session?.tenant}/NAME.`
        + (may("ManageTenants") ? "\nIn a tenant, write TENANT/NAME." : ""),
    }),
    action: "Create",
    done: "Group created.",
    async run({ name }) {
      const group = await post("/v1/groups", { json: { name } });
      return () => navigate(href(["groups", group.name]));
    },
  });
}

const groupsPage = () => page({
  title: "Groups",
  about: "A group's policies apply to all its members.",
  actions: may("ManageUsers")
    && button("Create group", createGroup, { icon: "plus", kind: "primary" }),
}, card({}, load(fetchGroups, (groups) => (groups.length === 0
  ? empty("group", "No groups yet", "Use a group to give a whole team the same rights.")
  : namedTable("Groups", groups, [
    ["Name", ({ name, state }) => row(itemLink("group", name, href(["groups", name])),
      state !== "active" && badge("Disabled", "warn")), "main"],
    ["Members", (group) => count(new Set([...group.members, ...group.signed_in_members]).size),
      "number"],
    ["Policies", ({ policies, inline_policies: inline }) =>
      nameLinks("policies", policies, { inline })],
    ["Created", ({ created }) => date(created), "minor"],
  ])))));

/**
 * @param {string} name
 * @param {boolean} active
 */
const stateButton = (name, active) => button(`${active ? "Disable" : "Enable"} group`, () => act(
  () => request("POST", path`/v1/groups/${name}/${active ? "disable" : "enable"}`),
  `Group ${active ? "disabled" : "enabled"}.`));

/** @param {import("../../api/types.js").Group} group */
const groupDetails = ({
  name, state, members, policies, inline_policies: inline, signed_in_members: signedIn,
}) => stack(
  state !== "active"
    && notice("warn", "This group is disabled. Its policies allow nothing, and still deny."),
  columns(
    relationCard({
      title: "Members", owner: name, kind: "users", names: members, add: "Add member",
      others: { signedIn }, none: "No members.",
      url: (user) => path`/v1/groups/${name}/members/${user}`,
    }),
    relationCard({
      title: "Policies", owner: name, kind: "policies", names: policies, add: "Attach policy",
      others: { inline }, none: "No policies.",
      url: (policy) => path`/v1/groups/${name}/policies/${policy}`,
    })),
  inlinePoliciesCard(inline),
  may("ManageUsers") && row(stateButton(name, state === "active"),
    deleteButton("groups", name, "It must have no members.")));

/** @param {import("../../lib/router.js").Route} route */
export function groupsSection({ path: [name] }) {
  if (name === undefined) return groupsPage();
  return page({ title: name, trail: [["Groups", href(["groups"])]] },
    load(() => get(path`/v1/groups/${name}`), groupDetails));
}
