// One object, or one of its versions: preview, details, tags, locks and all versions.

import { request, unless } from "../../api/http.js";
import { getRights } from "../../api/rights.js";
import { restoreVersion, s3Url, versionsOf } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { bytes, capitalize, count, date, moment } from "../../lib/format.js";
import { navigate } from "../../lib/router.js";
import {
  badge, body, button, card, empty, facts, iconButton, link, muted, notice, page, row, stack,
} from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { paged, table } from "../../ui/table.js";
import { act } from "../../ui/toast.js";
import { relocateChosen, renameChosen } from "./bulk-actions.js";
import { folderHref, folderOf, folderTrail, objectHref } from "./links.js";
import { objectLockCard } from "./locks.js";
import { deleteObject, downloadLink, shareObject, undeleteButton } from "./object-actions.js";
import { preview } from "./preview.js";
import { publicMark } from "./reach.js";
import { tagsCard } from "./tags.js";

/** @import { Rights } from "../../api/rights.js" */
/** @import { Item, ObjectTarget } from "../../api/s3.js" */
/** @import { Child } from "../../lib/dom.js" */
/** @import { Query } from "../../lib/router.js" */

const METADATA = "x-amz-meta-";

/**
 * @param {ObjectTarget} target
 * @param {Headers} headers
 */
function detailsCard({ key }, headers) {
  const size = Number(headers.get("content-length"));
  /** @type {[string, Child][]} */
  const known = [
    ["Key", key],
    ["Size", size < 1024 ? bytes(size) : `${bytes(size)} (${count(size)} bytes)`],
    ["Type", headers.get("content-type")],
    ["Modified", date(headers.get("last-modified"))],
    ["ETag", headers.get("etag")?.replaceAll('"', "")],
    ["Version", headers.get("x-amz-version-id")],
    ["Encryption", headers.get("x-amz-server-side-encryption")],
    ["Tier", headers.get("x-drumlin-tier")],
    ["Replication", capitalize(headers.get("x-amz-replication-status")?.toLowerCase() ?? "")],
    ["Expires", headers.get("x-drumlin-expires")
      ?? headers.get("x-amz-expiration")?.match(/expiry-date="([^"]*)"/)?.[1]],
  ];
  /** @type {[string, string][]} */
  const metadata = [...headers]
    .filter(([name]) => name.startsWith(METADATA))
    .map(([name, value]) => [name.slice(METADATA.length), value]);
  return card({ title: "Details" }, body(
    facts(known.filter(([, value]) => value)),
    metadata.length > 0 && [h("h3", "Metadata"), facts(metadata)]));
}

/**
 * @param {ObjectTarget} target
 * @param {Item} item
 * @param {Rights} rights
 */
function versionActions({ bucket, key }, { kind, version, latest }, { may }) {
  const target = { bucket, key, version };
  const restore = () => act(() => restoreVersion(target), "Version restored as the newest.");
  const readable = kind === "object" && may("GetObjectVersion");
  const deletable = may("DeleteObjectVersion");
  return row(
    kind === "marker" && latest && deletable && undeleteButton({ bucket, key }),
    readable && !latest && may("PutObject")
      && button("Restore", restore, { icon: "undo", kind: "small", about: `version ${version}` }),
    readable && downloadLink(target),
    deletable && iconButton("trash", `Delete version ${version}`, () => deleteObject(target)));
}

/**
 * @param {ObjectTarget} target
 * @param {Rights} rights
 */
function versionsCard(target, rights) {
  if (!rights.may("ListBucketVersions")) return null;
  /** @param {Query | undefined} cursor */
  const fetch = (cursor) => versionsOf(target, { "max-keys": 20, ...cursor });
  /** @param {Item} item */
  const name = ({ kind, modified, version, latest }) => row(
    kind === "object"
      ? link(moment(modified), objectHref({ ...target, version }))
      : moment(modified),
    kind === "marker" && badge("Delete marker", "warn"),
    kind === "object" && latest && badge("Current", "good"));
  return card({ title: "Versions" }, paged(fetch, ({ items }) => (items.length === 0
    ? body(muted("There are no versions."))
    : table("Versions", items, (item) => item.version ?? "", [
      ["Written", name, "main"],
      ["Size", (item) => (item.kind === "object" ? bytes(item.size) : "–"), "number"],
      ["Actions", (item) => versionActions(target, item, rights), "actions"],
    ]))));
}

/**
 * @param {ObjectTarget} target
 * @param {Rights} rights
 */
function objectActions(target, { may }) {
  const { bucket, key, version } = target;
  const folder = { bucket, prefix: folderOf(key) };
  const leave = () => navigate(folderHref(bucket, folder.prefix));
  const choice = { folder, items: [{ kind: /** @type {const} */ ("object"), key, version }] };
  const leaving = { ...choice, started: leave };
  const deletable = may(version ? "DeleteObjectVersion" : "DeleteObject");
  return row(
    downloadLink(target, true),
    button("Share", () => shareObject(target), { icon: "link" }),
    button("Copy", () => relocateChosen(choice, "Copy"), { icon: "copy" }),
    !version && deletable && [
      button("Move", () => relocateChosen(leaving, "Move"), { icon: "move" }),
      may("PutObject") && button("Rename", () => renameChosen(leaving), { icon: "edit" }),
    ],
    deletable
      && button("Delete", () => deleteObject(target, leave), { icon: "trash", kind: "danger" }));
}

/**
 * @param {ObjectTarget} target
 * @param {Headers} headers
 * @param {Rights} rights
 */
function present(target, headers, rights) {
  const { bucket, key, version } = target;
  const tagging = version ? "ObjectVersionTagging" : "ObjectTagging";
  return stack(
    version && notice("info", "This page shows one version. ",
      link("Show the current object", objectHref({ bucket, key }))),
    objectActions(target, rights),
    h("div.columns.with-aside",
      stack(card({ title: "Preview" }, preview(target, headers)),
        headers.has("x-amz-version-id") && versionsCard(target, rights)),
      stack(detailsCard(target, headers),
        rights.may(`Get${tagging}`) && tagsCard(target, rights.may(`Put${tagging}`)),
        rights.may("GetObjectRetention") && objectLockCard(target))));
}

/** @param {ObjectTarget} target */
export function objectPage(target) {
  const folder = folderOf(target.key);
  const title = target.key.slice(folder.length) || target.key;
  // 405 is the answer for a version that is a delete marker.
  const fetch = () =>
    Promise.all([unless(request("HEAD", s3Url(target)), 404, 405), getRights(target)]);
  return page({ title, mark: publicMark(target.bucket), trail: folderTrail(target.bucket, folder) },
    load(fetch, ([response, rights]) => (response
      ? h("div", { key: "present" }, present(target, response.headers, rights))
      : stack(
        card({}, empty("file", "This object does not exist",
          "If it was deleted and a version is left below, you can undelete it.")),
        versionsCard(target, rights)))));
}
