// The list of namespaces, and the routes below it.

import { get, path, request } from "../../api/http.js";
import { getGeneralRights, getRights } from "../../api/rights.js";
import { bytes, count, date } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { confirmDialog, formDialog } from "../../ui/dialog.js";
import {
  body, button, card, columns, empty, facts, itemLink, page, row, stack,
} from "../../ui/elements.js";
import { field, select } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { PAGE_SIZE, paged, table } from "../../ui/table.js";
import { quotaCard } from "../people/quota.js";
import { liveChanges } from "./changes.js";
import { reachView } from "./reach.js";
import { namespaceTabs } from "./tabs.js";
import { createValue, valuesCard } from "./values.js";

/** @import { NamespaceUsage } from "../../api/types.js" */

/** @param {(name: string) => void} [afterwards] */
function createNamespace(afterwards) {
  formDialog({
    title: "Create namespace",
    fields: [
      field("Name", "name", {
        required: true, hint: "Up to 62 lower-case letters, digits, dots, hyphens and underscores.",
      }),
      select("Partitions", "partitions", ["1", "4", "16", "64", "256"], {
        value: "16",
        hint: "The number of shards that hold its keys. More are faster with many clients.",
      }),
    ],
    action: "Create",
    done: "Namespace created.",
    async run({ name, partitions }) {
      await request("PUT", path`/v1/kv/${name}`, { query: { partitions } });
      return () => afterwards?.(name);
    },
  });
}

/** @param {(name: string) => void} [afterwards] */
export const createNamespaceButton = (afterwards) => load(getGeneralRights, ({ actions }) =>
  actions.includes("kv:CreateNamespace") && button("Create namespace",
    () => createNamespace(afterwards), { icon: "plus", kind: "primary" }), { quiet: true });

/** @param {string | undefined} after */
async function fetchNamespaces(after) {
  /** @type {{ namespaces: NamespaceUsage[], truncated: boolean }} */
  const { namespaces, truncated } = await get("/v1/kv", { after, limit: PAGE_SIZE });
  return { namespaces, next: truncated ? namespaces.at(-1)?.name : undefined };
}

const namespacesPage = () => page({
  title: "Namespaces",
  about: "Small values with linearizable reads, conditions and transactions.",
  actions: createNamespaceButton((name) => navigate(href(["namespaces", name]))),
}, card({}, paged(fetchNamespaces, ({ namespaces }) => (namespaces.length === 0
  ? empty("braces", "No namespaces yet", "A namespace holds settings, state and locks.")
  : table("Namespaces", namespaces, ({ name }) => name, [
    ["Name", ({ name }) => itemLink("braces", name, href(["namespaces", name])), "main"],
    ["Owner", ({ owner }) => owner, "minor"],
    ["Keys", ({ keys }) => count(keys), "number"],
    ["Size", (namespace) => bytes(namespace.bytes), "number"],
    ["Created", ({ created }) => date(created), "minor"],
  ])))));

/** @param {string} name */
function settings(name) {
  const remove = () => confirmDialog({
    title: "Delete namespace",
    text: `Delete "${name}"? It must be empty.`,
    done: "Namespace deleted.",
    run: () => request("DELETE", path`/v1/kv/${name}`)
      .then(() => () => navigate(href(["namespaces"]))),
  });
  /** @type {() => Promise<[NamespaceUsage, import("../../api/rights.js").Rights]>} */
  const fetch = () => Promise.all([get(path`/v1/kv/${name}`), getRights({ namespace: name })]);
  return load(fetch, ([namespace, { may }]) => stack(
    columns(
      card({ title: "Details" }, body(facts([
        ["Owner", namespace.owner],
        ["Created", date(namespace.created)],
        ["Partitions", namespace.partitions],
      ]))),
      quotaCard("namespace", name)),
    may("DeleteNamespace")
      && row(button("Delete namespace", remove, { icon: "trash", kind: "danger" }))));
}

/** @param {import("../../lib/router.js").Route} route */
export function namespacesSection({ path: [name, part] }) {
  if (name === undefined) return namespacesPage();
  /** @type {Parameters<typeof page>[0]} */
  const head = { title: name, trail: [["Namespaces", href(["namespaces"])]] };
  if (part === "changes") {
    return page(head, namespaceTabs(name, "Live changes"), liveChanges({ namespace: name }));
  }
  if (part === "access") {
    return page(head, namespaceTabs(name, "Access"), reachView({ namespace: name }));
  }
  if (part === "settings") return page(head, namespaceTabs(name, "Settings"), settings(name));
  const actions = load(() => getRights({ namespace: name }), ({ mayBelow }) => mayBelow("PutValue")
    && button("Add value", () => createValue(name), { icon: "plus", kind: "primary" }),
  { quiet: true });
  return page({ ...head, actions }, namespaceTabs(name, "Values"), valuesCard(name));
}
