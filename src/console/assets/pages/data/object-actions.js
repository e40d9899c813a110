// What can be done to an object, both in a folder's table and on the object's page.

import { post } from "../../api/http.js";
import { deleteObjects, downloadUrl, getVersioning, listObjects, undelete } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { date } from "../../lib/format.js";
import { dataChanged } from "../../lib/topic.js";
import { copyField } from "../../ui/copy.js";
import { confirmDialog, formDialog, openDialog, resultDialog } from "../../ui/dialog.js";
import { button } from "../../ui/elements.js";
import { form, select } from "../../ui/form.js";
import { icon } from "../../ui/icons.js";
import { act, toast } from "../../ui/toast.js";

/** @import { ObjectTarget } from "../../api/s3.js" */

/**
 * @param {ObjectTarget} target
 * @param {boolean} [labeled] a button with text, instead of only an icon
 */
export function downloadLink(target, labeled = false) {
  if (target.key === "." || target.key === "..") return null; // see path() in api/http.js
  const attributes = { href: downloadUrl(target), download: "" };
  if (labeled) return h("a.button.primary", attributes, icon("download"), "Download");
  const label = `Download ${target.key}`;
  return h("a.icon-button", { ...attributes, title: label, "aria-label": label }, icon("download"));
}

/** @param {ObjectTarget} target */
export const undeleteButton = (target) => button(
  "Undelete", () => act(() => undelete(target), "Object undeleted."),
  { icon: "undo", kind: "small", about: target.key });

/** @param {ObjectTarget} target */
export function shareObject({ bucket, key, version }) {
  formDialog({
    title: "Share by link",
    fields: [
      h("p.name", `Anyone who has the link can download "${key}" without signing in.`),
      select("Valid for", "lifetime",
        [[900, "15 minutes"], [3600, "1 hour"], [86400, "1 day"], [604800, "7 days"]],
        { value: 3600 }),
    ],
    action: "Create link",
    async run({ lifetime }) {
      const link = await post("/v1/links", { query: { bucket, key, version, lifetime } });
      return () => resultDialog("Share by link",
        copyField("Link", link.url), h("p.muted", `It expires on ${date(link.expires)}.`));
    },
  });
}

/** @param {string} bucket */
async function consequence(bucket) {
  const status = await getVersioning(bucket).catch(() => "");
  return status === "Enabled"
    ? "The bucket keeps versions, so this can be undone."
    : "This cannot be undone.";
}

/**
 * @param {ObjectTarget} target
 * @param {() => void} [afterwards]
 */
export async function deleteObject(target, afterwards) {
  const { bucket, key, version } = target;
  confirmDialog({
    title: version ? "Delete version" : "Delete object",
    text: version
      ? `Delete version ${version} of "${key}"? This cannot be undone.`
      : `Delete "${key}"? ${await consequence(bucket)}`,
    done: version ? "Version deleted." : "Object deleted.",
    run: () => deleteObjects(bucket, [target]).then(() => afterwards),
  });
}

/**
 * Deletes a page of objects at a time. Closing the dialog stops it.
 * @param {string} bucket
 * @param {string} prefix
 */
export async function deleteFolder(bucket, prefix) {
  const text = `Delete all objects whose names start with "${prefix}"? `
    + await consequence(bucket);
  openDialog("Delete folder", (close, closed) => form({
    fields: h("p.name", text),
    action: "Delete",
    danger: true,
    buttons: button("Cancel", close),
    async run() {
      try {
        let cursor;
        do {
          const { items, next } = await listObjects(bucket, { prefix, ...cursor });
          if (closed.aborted) return;
          await deleteObjects(bucket, items);
          cursor = next;
        } while (cursor);
        close();
        toast("good", "Folder deleted.");
      } finally {
        dataChanged.publish();
      }
    },
  }));
}
