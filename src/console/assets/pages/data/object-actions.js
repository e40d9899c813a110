// What can be done to an object, both in a folder's table and on the object's page.

import { post } from "../../api/http.js";
import { deleteObjects, downloadUrl } from "../../api/s3.js";
import { undelete } from "../../api/undelete.js";
import { h } from "../../lib/dom.js";
import { date } from "../../lib/format.js";
import { copyField } from "../../ui/copy.js";
import { confirmDialog, formDialog, resultDialog } from "../../ui/dialog.js";
import { button } from "../../ui/elements.js";
import { select } from "../../ui/form.js";
import { icon } from "../../ui/icons.js";
import { act } from "../../ui/toast.js";
import { consequenceOfDelete, versioningOf } from "./bulk-actions.js";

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
      : `Delete "${key}"? ${consequenceOfDelete(await versioningOf(bucket))}`,
    done: version ? "Version deleted." : "Object deleted.",
    run: () => deleteObjects(bucket, [target]).then(() => afterwards),
  });
}
