// The list of tenants.

import { path, request } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { date } from "../../lib/format.js";
import { confirmDialog, formDialog } from "../../ui/dialog.js";
import { button, card, empty, iconButton, page, row } from "../../ui/elements.js";
import { field } from "../../ui/form.js";
import { icon } from "../../ui/icons.js";
import { load } from "../../ui/load.js";
import { namedTable } from "../../ui/table.js";
import { fetchTenants } from "./directory.js";
import { quotaButton, rates, usageByName, usedBytes, usedObjects } from "./quota.js";

function createTenant() {
  formDialog({
    title: "Create tenant",
    fields: field("Name", "name", {
      required: true, hint: "Then create its users, groups and policies as TENANT/NAME.",
    }),
    action: "Create",
    done: "Tenant created.",
    run: ({ name }) => request("POST", "/v1/tenants", { json: { name } }),
  });
}

/** @param {string} name */
const deleteTenant = (name) => confirmDialog({
  title: "Delete tenant",
  text: `Delete "${name}"? It must be empty.`,
  done: "Tenant deleted.",
  run: () => request("DELETE", path`/v1/tenants/${name}`),
});

async function fetchTenantsWithUsage() {
  const [tenants, usage] = await Promise.all([fetchTenants(), usageByName("tenant")]);
  return tenants.map((tenant) => ({ ...tenant, use: usage.get(tenant.name) }));
}

export const tenantsPage = () => page({
  title: "Tenants",
  about: "A tenant has its own users, data and administrators, and sees nothing of other tenants.",
  actions: button("Create tenant", createTenant, { icon: "plus", kind: "primary" }),
}, card({}, load(fetchTenantsWithUsage, (tenants) => (tenants.length === 0
  ? empty("tenant", "No tenants yet", "Everything belongs to the default tenant.")
  : namedTable("Tenants", tenants, [
    ["Name", ({ name }) => h("span.item", icon("tenant"), h("span.name", name)), "main"],
    ["Created", ({ created }) => date(created), "minor"],
    ["Rate", ({ use }) => (use ? rates(use.quota) : "–"), "minor"],
    ["Objects", ({ use }) => usedObjects(use), "number minor"],
    ["Storage", ({ use }) => usedBytes(use), "number"],
    ["Actions", ({ name, use }) => row(
      use && quotaButton("tenant", use),
      iconButton("trash", `Delete ${name}`, () => deleteTenant(name))), "actions"],
  ])), { every: 5000 })));
