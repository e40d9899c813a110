// The sections of the console, in the order of the navigation.

import { may, session } from "../api/session.js";
import { card, empty, link, page } from "../ui/elements.js";
import { capacityPage } from "./cluster/capacity.js";
import { nodesSection } from "./cluster/nodes.js";
import { overviewSection } from "./cluster/overview.js";
import { shardsPage } from "./cluster/shards.js";
import { slowRequestsPage } from "./cluster/slow-requests.js";
import { bucketsSection } from "./data/buckets.js";
import { namespacesSection } from "./data/namespaces.js";
import { logPage } from "./internals/log.js";
import { transactionsPage } from "./internals/transactions.js";
import { accessPage } from "./people/access.js";
import { groupsSection } from "./people/groups.js";
import { myKeysPage } from "./people/keys.js";
import { policiesSection } from "./people/policies.js";
import { tenantsPage } from "./people/tenants.js";
import { usagePage } from "./people/usage.js";
import { usersSection } from "./people/users.js";

/**
 * @typedef {object} Section
 * @property {string} group
 * @property {string} path
 * @property {string} title
 * @property {import("../ui/icons.js").IconName} icon
 * @property {(route: import("../lib/router.js").Route) => import("../lib/dom.js").Child} view
 *   gets the route without the section's own segment
 * @property {string} [needs] an administrative action
 */

/** @type {Record<string, [string, string, Section["icon"], Section["view"], string?][]>} */
const GROUPS = {
  "Cluster": [
    ["overview", "Overview", "pulse", overviewSection, "ViewStatus"],
    ["nodes", "Nodes", "node", nodesSection, "ViewStatus"],
    ["shards", "Shards", "grid", shardsPage, "ViewStatus"],
    ["capacity", "Capacity", "drive", capacityPage, "ViewStatus"],
    ["slow-requests", "Slow requests", "clock", slowRequestsPage, "ManageCluster"],
  ],
  "Data": [
    ["buckets", "Buckets", "bucket", bucketsSection],
    ["namespaces", "Namespaces", "braces", namespacesSection],
    ["usage", "Usage", "gauge", usagePage],
  ],
  "People": [
    ["users", "Users", "user", usersSection, "ViewUsers"],
    ["groups", "Groups", "group", groupsSection, "ViewUsers"],
    ["policies", "Policies", "shield", policiesSection, "ViewUsers"],
    ["access", "Access check", "good", accessPage, "ViewUsers"],
    ["tenants", "Tenants", "tenant", tenantsPage, "ManageTenants"],
  ],
  "Account": [["my-keys", "My keys", "key", myKeysPage, "ManageOwnKeys"]],
  "How it works": [
    ["log", "Raft log", "log", logPage, "ViewStatus"],
    ["transactions", "Transactions", "steps", transactionsPage],
  ],
};

/** @type {Section[]} */
const SECTIONS = Object.entries(GROUPS).flatMap(([group, rows]) =>
  rows.map(([path, title, icon, view, needs]) => ({ group, path, title, icon, view, needs })));

// Root's key is in the configuration, and it can have no other.
export const allowedSections = () => SECTIONS.filter(({ needs }) =>
  !needs || (may(needs) && !(needs === "ManageOwnKeys" && session?.root)));

export const notFoundPage = () => page({ title: "Page not found" }, card({}, empty(
  "search", "There is nothing here", "The address is wrong, or you may not see this page.",
  link("Go to the first page", "#/"))));
