// The dialogs that start a job on chosen objects and folders.

import { nameOfAll, startCopy, startDelete, startMove, startUndelete } from "../../api/bulk.js";
import { getGeneralRights } from "../../api/rights.js";
import { downloadUrl, getVersioning, listBuckets } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { moment, plural } from "../../lib/format.js";
import { formDialog } from "../../ui/dialog.js";
import { checkbox, field, select } from "../../ui/form.js";
import { downloadArchive } from "./archive.js";
import { folderOf } from "./links.js";

/** @import { Chosen } from "../../api/bulk.js" */
/** @import { Folder } from "../../api/folder-listing.js" */

/**
 * @typedef {object} Choice
 * @property {Folder} folder
 * @property {Chosen[]} items in that folder, at any depth
 * @property {() => void} [started]
 */

/**
 * Undefined if the user may not read the setting.
 * @param {string} bucket
 */
export const versioningOf = (bucket) => getVersioning(bucket).catch(() => undefined);

/** @param {string | undefined} versioning */
export function consequenceOfDelete(versioning) {
  if (versioning === undefined) return "Unless the bucket keeps versions, this cannot be undone.";
  return versioning === "Enabled"
    ? "The bucket keeps versions, so this can be undone."
    : "This cannot be undone.";
}

/** @param {Chosen[]} items */
function describe(items) {
  const folders = items.filter(({ kind }) => kind === "folder").length;
  if (items.length === 1) return `${folders > 0 ? "all objects in " : ""}"${items[0].key}"`;
  return [
    items.length > folders && plural(items.length - folders, "object"),
    folders > 0 && `all objects in ${plural(folders, "folder")}`,
  ].filter(Boolean).join(" and ");
}

/** @param {Choice} choice */
export function downloadChosen({ folder, items }) {
  const [{ kind, key, version }] = items;
  if (items.length === 1 && kind === "object") {
    const href = downloadUrl({ bucket: folder.bucket, key, version });
    Object.assign(document.createElement("a"), { href, download: "" }).click();
  } else downloadArchive(folder, items.map((item) => item.key.slice(folder.prefix.length)));
}

/**
 * @param {Choice} choice
 * @param {boolean} mayDeleteVersions
 */
export async function deleteChosen({ folder: { bucket }, items, started }, mayDeleteVersions) {
  const versioning = await versioningOf(bucket);
  const versions = items.filter(({ version }) => version);
  const others = items.filter(({ version }) => !version);
  formDialog({
    title: `Delete ${nameOfAll(items)}`,
    fields: [
      versions.length > 0 && h("p",
        `Delete ${plural(versions.length, "version")} permanently? This cannot be undone.`),
      others.length > 0 && [
        h("p.name", `Delete ${describe(others)}? ${consequenceOfDelete(versioning)}`),
        versioning && mayDeleteVersions
          && checkbox("Delete their versions too", "versions", "Then it cannot be undone."),
      ],
    ],
    action: "Delete",
    danger: true,
    run(values) {
      startDelete(bucket, items, "versions" in values);
      return started;
    },
  });
}

/**
 * @param {string} bucket
 * @param {boolean} mayDeleteVersions
 */
export async function emptyBucket(bucket, mayDeleteVersions) {
  const versioning = await versioningOf(bucket);
  const versions = mayDeleteVersions && versioning !== "";
  formDialog({
    title: "Empty bucket",
    fields: [
      h("p.name", versions
        ? `Delete all objects in "${bucket}", and all their versions? This cannot be undone.`
        : `Delete all objects in "${bucket}"? ${consequenceOfDelete(versioning)}`),
      field("Name of the bucket", "name", { required: true, hint: "Type it to confirm." }),
    ],
    action: "Empty bucket",
    danger: true,
    run({ name }) {
      if (name !== bucket) throw new Error("That is not the name of this bucket.");
      startDelete(bucket, [{ kind: "folder", key: "" }], versions);
    },
  });
}

/** @param {Choice} choice */
export function undeleteChosen({ folder: { bucket }, items: chosen, started }) {
  // Several versions of one key may be selected.
  const items = [...new Map(chosen.map(({ kind, key }) => [key, { kind, key }])).values()];
  formDialog({
    title: `Undelete ${nameOfAll(items)}`,
    fields: [
      h("p", "Each deleted object gets its newest version back. Other objects do not change."),
      field("Only if deleted since", "since", {
        type: "datetime-local",
        step: 1,
        hint: "In local time. If empty, also what was deleted or moved away long ago.",
      }),
    ],
    action: "Undelete",
    run({ since }) {
      startUndelete(bucket, items, since ? Date.parse(since) : 0);
      return started;
    },
  });
}

/** The user's own buckets, and those that its policies name. Either list may be refused. */
async function bucketNames() {
  const [own, { buckets }] = await Promise.all([
    listBuckets().catch(() => []), getGeneralRights().catch(() => ({ buckets: [] })),
  ]);
  return [...own.map(({ name }) => name), ...buckets].sort();
}

const existingField = () => select("If an object of the new name exists", "existing",
  [["skip", "Keep it, and skip this one"], ["replace", "Replace it"]]);

const KEPT = "Metadata, tags, encryption and time to live are kept.";
const keptByCopy = () => h("p.muted", `${KEPT} Older versions, locks and ACLs are not copied.`);

/** @param {string | undefined} versioning */
const keptByMove = (versioning) => h("p.muted",
  `${KEPT} Older versions and locks stay under the old name. An ACL may be lost.`,
  (versioning ?? "Suspended") === "Suspended"
    && " While versioning is suspended, an older version without an id is deleted.");

/**
 * @param {Choice} choice
 * @param {"Copy" | "Move"} action
 */
export async function relocateChosen({ folder, items, started }, action) {
  const { bucket, prefix, time } = folder;
  const [versioning, buckets] = await Promise.all([versioningOf(bucket), bucketNames()]);
  formDialog({
    title: `${action} ${nameOfAll(items)}`,
    fields: [
      time && h("p", `As of ${moment(time)}. To get these versions back, keep the folder, and `
        + "replace. Objects that were added since then stay."),
      select("To bucket", "to", [...new Set([bucket, ...buckets])]),
      field("Into folder", "folder", {
        value: prefix, autofocus: true, hint: "Such as photos/2026. Empty for the top level.",
      }),
      existingField(),
      action === "Move" ? keptByMove(versioning) : keptByCopy(),
    ],
    action,
    run({ to, folder: typed, existing }) {
      // In S3, a leading slash is a folder without a name, which is hardly ever meant.
      const path = prefix.startsWith("/") ? typed : typed.replace(/^\/+/, "");
      const into = path === "" || path.endsWith("/") ? path : `${path}/`;
      const relocation = {
        from: bucket,
        to,
        items: items.map((item) => ({ ...item, to: into + item.key.slice(prefix.length) })),
        replace: existing === "replace",
      };
      if (action === "Copy") startCopy(relocation, time);
      else startMove(relocation, versioning);
      return started;
    },
  });
}

/** @param {Choice} choice of one item */
export async function renameChosen({ folder: { bucket }, items: [item], started }) {
  const versioning = await versioningOf(bucket);
  const isFolder = item.kind === "folder";
  const path = isFolder ? item.key.slice(0, -1) : item.key;
  const parent = folderOf(path);
  formDialog({
    title: `Rename ${item.key}`,
    fields: [
      field("New name", "name", {
        required: true,
        value: path.slice(parent.length),
        onFocus: (/** @type {{ target: HTMLInputElement }} */ event) => event.target.select(),
      }),
      existingField(),
      keptByMove(versioning),
    ],
    action: "Rename",
    run({ name, existing }) {
      if (!isFolder && name.endsWith("/")) throw new Error("Only folders end with a slash.");
      const to = parent + (isFolder ? name.replace(/\/*$/, "/") : name);
      const items = [{ ...item, to }];
      startMove({ from: bucket, to: bucket, items, replace: existing === "replace" }, versioning);
      return started;
    },
  });
}
