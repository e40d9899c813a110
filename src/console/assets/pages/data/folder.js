// The page of a folder, or of a bucket's top.

import { getRights } from "../../api/rights.js";
import { s3, s3Url } from "../../api/s3.js";
import { enqueue } from "../../api/uploads.js";
import { currentRoute } from "../../lib/router.js";
import { formDialog } from "../../ui/dialog.js";
import { chooseFiles, dropZone } from "../../ui/drop-zone.js";
import { button, card, itemLink, page } from "../../ui/elements.js";
import { field } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";
import { folderBrowser } from "./folder-browser.js";
import { folderHref, folderTrail } from "./links.js";
import { publicMark } from "./reach.js";
import { bucketTabs } from "./tabs.js";

/** @import { Folder } from "../../api/folder-listing.js" */
/** @import { Rights } from "../../api/rights.js" */
/** @import { NamedFile } from "../../api/uploads.js" */

/**
 * @param {string} bucket
 * @param {string} prefix
 */
function createFolder(bucket, prefix) {
  formDialog({
    title: "Create folder",
    fields: field("Name", "name", { required: true }),
    action: "Create",
    done: "Folder created.",
    run: ({ name }) => s3("PUT", s3Url({ bucket, key: prefix + name.replace(/\/*$/, "/") })),
  });
}

/**
 * A user who may list only some folders inside this one gets those.
 * @param {Folder} folder
 * @param {Rights} rights
 */
function content(folder, rights) {
  const { bucket, prefix } = folder;
  const { prefixes } = rights;
  if (prefixes.length === 0) return folderBrowser(folder, rights);
  if (prefixes.length === 1) location.replace(folderHref(bucket, prefixes[0], folder));
  return card({ title: "Folders that you may open" }, table("Folders", prefixes, (key) => key, [
    ["Name", (key) =>
      itemLink("folder", key.slice(prefix.length), folderHref(bucket, key, folder)), "main"],
  ]));
}

/** @returns {import("./links.js").Shown} */
function shownInRoute() {
  const { query } = currentRoute();
  const time = new Date(query.get("at") ?? NaN);
  return Number.isNaN(time.getTime())
    ? { versions: query.has("versions") }
    : { time: time.toISOString() };
}

/**
 * @param {string} bucket
 * @param {string} prefix
 */
export function folderPage(bucket, prefix) {
  const folder = { bucket, prefix, ...shownInRoute() };
  const trail = folderTrail(bucket, prefix, folder);
  const title = trail.pop()?.[0] ?? bucket;
  const fetchRights = () => getRights({ bucket, prefix });
  const upload = (/** @type {NamedFile[]} */ files) => enqueue(bucket, prefix, files);
  /** @param {Rights} rights */
  const additions = (rights) => [
    rights.mayBelow("PutObject") && rights.prefixes.length === 0 && [
      button("Create folder", () => createFolder(bucket, prefix), { icon: "folder" }),
      button("Upload folder", () => chooseFiles(upload, true), { icon: "upload" }),
    ],
    rights.may("PutObject")
      && button("Upload", () => chooseFiles(upload), { icon: "upload", kind: "primary" }),
  ];
  const whole = page({
    title,
    mark: publicMark(bucket),
    trail,
    actions: !folder.time && load(fetchRights, additions, { quiet: true }),
  }, bucketTabs(bucket, "Objects"), load(fetchRights, (rights) => content(folder, rights)));
  return folder.time ? whole : dropZone(`Drop to upload to ${bucket}/${prefix}`, upload, whole);
}
