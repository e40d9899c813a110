// Addresses of the pages about one bucket or namespace.

import { href } from "../../lib/router.js";

/** @import { ObjectTarget } from "../../api/s3.js" */
/** @import { Link } from "../../ui/elements.js" */

/**
 * @param {string} bucket
 * @param {string} prefix
 */
export const folderHref = (bucket, prefix) =>
  href(["buckets", bucket], { prefix: prefix || undefined });

/** @param {ObjectTarget} target */
export const objectHref = ({ bucket, key, version }) =>
  href(["buckets", bucket, "object"], { key, version });

/** @param {string} key the part up to and including its last slash */
export const folderOf = (key) => key.slice(0, key.lastIndexOf("/") + 1);

/**
 * Links to the bucket and to each folder of a prefix.
 * @param {string} bucket
 * @param {string} prefix
 * @returns {Link[]}
 */
export function folderTrail(bucket, prefix) {
  /** @type {Link[]} */
  const trail = [["Buckets", href(["buckets"])], [bucket, folderHref(bucket, "")]];
  let above = "";
  for (const name of prefix.split("/").slice(0, -1)) {
    above += `${name}/`;
    trail.push([name || "(no name)", folderHref(bucket, above)]);
  }
  return trail;
}

/**
 * @param {string} bucket
 * @returns {Link[]}
 */
export const bucketTabs = (bucket) => [
  ["Objects", href(["buckets", bucket])],
  ["Live changes", href(["buckets", bucket, "changes"])],
  ["Settings", href(["buckets", bucket, "settings"])],
];
