// One page of a folder as the user has searched and sorted it. The server lists only by name, so
// the rest is done here, on a bounded number of entries.

import { inParallel } from "../lib/parallel.js";
import { folderExisted, listAsOf, listWithDeleted } from "./history.js";
import { get } from "./http.js";
import { listObjects } from "./s3.js";

/** @import { Query } from "../lib/router.js" */
/** @import { Item, Listing } from "./s3.js" */

/**
 * @typedef {object} Folder
 * @property {string} bucket
 * @property {string} prefix
 * @property {boolean} [versions] with older versions, and what is deleted
 * @property {string} [time] as it was then
 */

/**
 * @typedef {object} Search
 * @property {"start" | "part" | "index"} by the last two include subfolders
 * @property {string} text the start or part of a name
 * @property {string[]} [where] conditions on indexes
 * @property {string} [order] an index
 */

/** @typedef {{ by: "key" | "size" | "modified", descending: boolean }} Sort */
/** @typedef {Folder & { search: Search, sort?: Sort }} View */
/** @typedef {{ cursor?: Query, skip: number }} Position where a scan begins, and a page in it */

/**
 * @typedef {object} FolderPage
 * @property {View} view
 * @property {Item[]} items
 * @property {Position} [next]
 * @property {number} [matches] of the scan, which were sorted together; at an earlier time, known
 *   only if they fit one page
 * @property {boolean} whole whether the scan covered everything
 * @property {string} [reached] the last key of a scan that ended early
 */

const ENTRIES_PER_REQUEST = 1000;
const REQUESTS_PER_SCAN = 10;
const PARALLEL_PROBES = 4;

/**
 * @param {View} view
 * @param {number} limit
 * @param {Query | undefined} cursor
 * @returns {Promise<Listing>}
 */
async function list({ bucket, prefix, versions, time, search }, limit, cursor) {
  if (search.by === "index") {
    const { where, order } = search;
    /** @type {{ objects: Omit<Item, "kind">[], next?: string }} */
    const { objects, next } = await get("/v1/search",
      { bucket, prefix: prefix || undefined, where, order, limit, ...cursor });
    return {
      items: objects.map(({ key, size, modified, field }) =>
        ({ kind: "object", key, size, modified, field })),
      next: next ? { after: next } : undefined,
    };
  }
  const range = search.by === "part"
    ? { prefix }
    : { prefix: prefix + search.text, delimiter: "/" };
  const query = { ...range, "max-keys": limit, ...cursor };
  if (time) return listAsOf(bucket, query, time);
  return (versions ? listWithDeleted : listObjects)(bucket, query);
}

/** @param {string} text */
const folded = (text) => text.normalize().toLowerCase();

/**
 * Folders come first. Without a sort, the order is otherwise the server's.
 * @param {Sort | undefined} sort
 * @returns {(a: Item, b: Item) => number}
 */
const comparison = (sort) => (a, b) => {
  const folders = Number(b.kind === "folder") - Number(a.kind === "folder");
  if (folders !== 0 || !sort || a[sort.by] === b[sort.by]) return folders;
  return (a[sort.by] < b[sort.by]) === sort.descending ? 1 : -1;
};

/**
 * Leaves out the folders that had no object at that time.
 * @param {string} bucket
 * @param {Item[]} items
 * @param {string} time
 * @param {AbortSignal} signal
 */
async function withFoldersOf(bucket, items, time, signal) {
  /** @type {(Item | undefined)[]} */
  const kept = [...items];
  await inParallel(PARALLEL_PROBES, items, async (item, index) => {
    signal.throwIfAborted();
    if (item.kind !== "folder") return;
    const existed = await folderExisted(bucket, item.key, time);
    kept[index] = existed === false ? undefined : { ...item, unchecked: !existed };
  });
  return kept.filter((item) => item !== undefined);
}

/**
 * @param {View} view
 * @param {number} size of a page
 * @param {AbortSignal} signal
 * @param {Position} [position]
 * @returns {Promise<FolderPage>}
 */
export async function readPage(view, size, signal, { cursor: start, skip } = { skip: 0 }) {
  const { bucket, prefix, versions, time, search, sort } = view;
  const part = search.by === "part" ? folded(search.text) : "";
  const limit = sort || time || search.by !== "start" ? ENTRIES_PER_REQUEST : size;
  /** @type {Item[]} */
  const found = [];
  let cursor = start;
  let reached;
  for (let requests = 0; requests < REQUESTS_PER_SCAN; requests++) {
    signal.throwIfAborted();
    const { items, next } = await list(view, limit, cursor);
    found.push(...items.filter(({ key }) => folded(key.slice(prefix.length)).includes(part)));
    cursor = next;
    reached = next && (items.at(-1)?.key ?? reached);
    if (!next || (!sort && found.length >= size)) break;
  }
  // An empty object with the folder's name only keeps the folder in existence.
  const all = found.filter((item) => item.key !== prefix || item.size > 0 || versions)
    .sort(comparison(sort));
  const slice = all.slice(skip, skip + size);
  const items = time ? await withFoldersOf(bucket, slice, time, signal) : slice;
  const single = slice.length === all.length;
  const rest = skip + size < all.length ? { cursor: start, skip: skip + size } : undefined;
  return {
    view,
    items,
    next: rest ?? (cursor && { cursor, skip: 0 }),
    matches: single ? items.length : time ? undefined : all.length,
    whole: !start && !cursor,
    reached,
  };
}
