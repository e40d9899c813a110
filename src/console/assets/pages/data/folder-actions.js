// Which actions a folder's page offers: on a row, on the selection, and on the whole folder.

import { h } from "../../lib/dom.js";
import { button, iconButton, row } from "../../ui/elements.js";
import { icon } from "../../ui/icons.js";
import { archiveLink } from "./archive.js";
import {
  deleteChosen, downloadChosen, emptyBucket, relocateChosen, renameChosen, undeleteChosen,
} from "./bulk-actions.js";
import { deleteObject, downloadLink, shareObject, undeleteButton } from "./object-actions.js";

/** @import { View } from "../../api/folder-listing.js" */
/** @import { Rights } from "../../api/rights.js" */
/** @import { Item } from "../../api/s3.js" */
/** @import { IconName } from "../../ui/icons.js" */

/**
 * What the view and the user's rights allow for some items.
 * @param {View} view
 * @param {Pick<Item, "kind" | "key" | "version">[]} items
 * @param {Rights} rights
 */
function allowed({ prefix, versions, time }, items, rights) {
  const nested = items.some(({ kind, key }) =>
    kind === "folder" || key.includes("/", prefix.length));
  const may = nested ? rights.mayBelow : rights.may;
  const ofVersions = items.every(({ version }) => version);
  const read = may(ofVersions || time ? "GetObjectVersion" : "GetObject");
  const move = !versions && !time && read && may("DeleteObject");
  return {
    read,
    move,
    rename: move && items.length === 1 && may("PutObject"),
    delete: !time && may(ofVersions ? "DeleteObjectVersion" : "DeleteObject"),
    deleteVersions: may("DeleteObjectVersion"),
    undelete: versions && may("DeleteObjectVersion"),
  };
}

/**
 * @param {View} view
 * @param {Item} item
 * @param {Rights} rights
 */
export function rowActions(view, item, rights) {
  const { kind, key, version, latest, deleted } = item;
  const { bucket } = view;
  const can = allowed(view, [item], rights);
  const choice = { folder: view, items: [item] };
  const rename = can.rename && iconButton("edit", `Rename ${key}`, () => renameChosen(choice));
  if (kind === "folder") {
    const label = `Download ${key}`;
    const link = archiveLink({ ...view, prefix: key });
    return row(
      deleted && can.undelete && button("Undelete", () => undeleteChosen(choice),
        { icon: "undo", kind: "small", about: key }),
      !deleted && can.read && h("a.icon-button",
        { ...link, title: label, "aria-label": label }, icon("download")),
      rename,
      can.delete
        && iconButton("trash", `Delete ${key}`, () => deleteChosen(choice, can.deleteVersions)));
  }
  const target = { bucket, key, version };
  return row(
    kind === "marker" && latest && can.undelete && undeleteButton({ bucket, key }),
    kind === "object" && can.read && [
      iconButton("link", `Share ${key}`, () => shareObject(target)),
      downloadLink(target),
    ],
    rename,
    can.delete && iconButton("trash", `Delete ${key}`, () => deleteObject(target)));
}

/** @type {(label: string, name: IconName, action: () => unknown) => ReturnType<typeof button>} */
const offer = (label, name, action) => button(label, action, { icon: name, kind: "small" });

/**
 * @param {View} view
 * @param {Item[]} items
 * @param {Rights} rights
 * @param {() => void} started
 */
export function selectionActions(view, items, rights, started) {
  const can = allowed(view, items, rights);
  const choice = { folder: view, items, started };
  // Two versions of one key would get the same name.
  const readable = can.read && !view.versions;
  return [
    readable && offer("Download", "download", () => downloadChosen(choice)),
    readable && offer("Copy", "copy", () => relocateChosen(choice, "Copy")),
    can.move && offer("Move", "move", () => relocateChosen(choice, "Move")),
    can.rename && offer("Rename", "edit", () => renameChosen(choice)),
    can.undelete && offer("Undelete", "undo", () => undeleteChosen(choice)),
    can.delete && offer("Delete", "trash", () => deleteChosen(choice, can.deleteVersions)),
  ];
}

/**
 * @param {View} view
 * @param {Rights} rights
 * @param {boolean} empty whether the page shows nothing
 */
export function folderActions(view, rights, empty) {
  const { bucket, prefix, versions } = view;
  const items = [{ kind: /** @type {const} */ ("folder"), key: prefix }];
  const can = allowed(view, items, rights);
  const whole = prefix ? "folder" : "bucket";
  return [
    !empty && !versions && can.read && h("a.button.small", archiveLink(view),
      icon("download"), `Download ${whole}`),
    !empty && can.undelete
      && offer(`Undelete in ${whole}`, "undo", () => undeleteChosen({ folder: view, items })),
    !prefix && can.delete
      && offer("Empty bucket", "trash", () => emptyBucket(bucket, can.deleteVersions)),
  ];
}
