// Addresses of the pages about one bucket or namespace.

import { href } from "../../lib/router.js";

/** @import { ObjectTarget } from "../../api/s3.js" */
/** @import { Link } from "../../ui/elements.js" */

/** @typedef {Pick<import("../../api/folder-listing.js").Folder, "versions" | "time">} Shown */

/**
 * @param {string} bucket
 * @param {string} prefix
 * @param {Shown} [shown]
 */
export const folderHref = (bucket, prefix, { versions, time } = {}) => href(["buckets", bucket],
  { prefix: prefix || undefined, versions: versions ? "" : undefined, at: time });

/** @param {ObjectTarget} target */
export const objectHref = ({ bucket, key, version }) =>
  href(["buckets", bucket, "object"], { key, version });

/** @param {string} key the part up to and including its last slash */
export const folderOf = (key) => key.slice(0, key.lastIndexOf("/") + 1);

/**
 * Links to the bucket and to each folder of a prefix.
 * @param {string} bucket
 * @param {string} prefix
 * @param {Shown} [shown]
 * @returns {Link[]}
 */
export function folderTrail(bucket, prefix, shown) {
  /** @type {Link[]} */
  const trail = [["Buckets", href(["buckets"])], [bucket, folderHref(bucket, "", shown)]];
  let above = "";
  for (const name of prefix.split("/").slice(0, -1)) {
    above += `${name}/`;
    trail.push([name || "(no name)", folderHref(bucket, above, shown)]);
  }
  return trail;
}
