// What the versions of a bucket say about its past.

import { listObjectsAfter, listVersions } from "./s3.js";

/** @import { Query } from "../lib/router.js" */
/** @import { Item, Listing } from "./s3.js" */

/** The pages with which a folder is searched. Most are decided by their first keys. */
const PROBES = [20, 1000, 1000];

/**
 * Lists the version that each key had at a time. Folders of any time are included.
 * @param {string} bucket
 * @param {Query} query
 * @param {string} time
 * @returns {Promise<Listing>}
 */
export async function listAsOf(bucket, query, time) {
  const { items, next } = await listVersions(bucket, query);
  const limit = Date.parse(time);
  /** @type {string | undefined} */
  let decided;
  const then = items.filter(({ kind, key, modified }) => {
    if (kind === "folder") return true;
    if (key === decided || Date.parse(modified) > limit) return false;
    decided = key;
    return kind === "object";
  });
  // Without a version, the marker skips the older versions of its key.
  const skipsRest = next && next["key-marker"] === decided;
  return { items: then, next: skipsRest ? { "key-marker": decided } : next };
}

/**
 * @param {string} bucket
 * @param {string} prefix
 * @param {string} time
 * @returns {Promise<boolean | undefined>} undefined if the first versions do not decide it
 */
export async function folderExisted(bucket, prefix, time) {
  /** @type {Query | undefined} */
  let cursor;
  for (const limit of PROBES) {
    const { items, next } = await listAsOf(bucket, { prefix, "max-keys": limit, ...cursor }, time);
    if (items.length > 0 || !next) return items.length > 0;
    cursor = next;
  }
  return undefined;
}

/**
 * Lists versions, and marks the folders that have no current object.
 * @param {string} bucket
 * @param {Query} query
 * @returns {Promise<Listing>}
 */
export async function listWithDeleted(bucket, query) {
  const { items, next } = await listVersions(bucket, query);
  if (!items.some(({ kind }) => kind === "folder")) return { items, next };
  // Each current entry is among the versions too, so a page of the same size reaches as far.
  const { prefix, delimiter, "max-keys": limit, "key-marker": after } = query;
  const current = await listObjectsAfter(bucket, { prefix, delimiter, "max-keys": limit }, after);
  const present = new Set(current.map(({ key }) => key));
  /** @param {Item} item */
  const marked = (item) =>
    (item.kind === "folder" ? { ...item, deleted: !present.has(item.key) } : item);
  return { items: items.map(marked), next };
}

/**
 * Finds the deleted objects of which a version is left, with the markers that hide it.
 * @param {AsyncIterable<Item[]>} pages of versions
 * @param {number} since ignores what was deleted before this time
 */
export async function* deletedObjects(pages, since) {
  /** @type {Item[]} the markers of one key, from its latest on */
  let markers = [];
  for await (const page of pages) {
    const found = [];
    for (const item of page) {
      if (item.latest || markers[0]?.key !== item.key) markers = [];
      if (item.kind === "object") {
        const deletion = markers.at(-1);
        if (deletion && Date.parse(deletion.modified) >= since) {
          found.push({ key: item.key, version: item.version, markers });
        }
        markers = [];
      } else if (item.latest || markers.length > 0) markers.push(item);
    }
    yield found;
  }
}
