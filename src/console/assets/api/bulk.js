// The jobs that delete, undelete, copy and move chosen objects and folders.

import { plural } from "../lib/format.js";
import { copyObject, moveObject, renameObject, TargetExists } from "./copy.js";
import { deletedObjects, listAsOf } from "./history.js";
import { startJob } from "./jobs.js";
import { withRetries } from "./retry.js";
import { deleteEach, listObjects, listVersions, versionsOf } from "./s3.js";
import { undeleteEach } from "./undelete.js";

/** @import { Query } from "../lib/router.js" */
/** @import { Copy } from "./copy.js" */
/** @import { Item, Listing } from "./s3.js" */

/** @typedef {Pick<Item, "kind" | "key" | "version">} Chosen */
/** @typedef {Chosen & { to: string }} Routed with its new key, or a folder's new prefix */

/**
 * @typedef {object} Relocation
 * @property {string} from a bucket
 * @property {string} to a bucket
 * @property {Routed[]} items
 * @property {boolean} replace
 */

const DELETES_PER_REQUEST = 100;

/** @param {Chosen[]} items */
export const nameOfAll = (items) =>
  (items.length === 1 ? items[0].key || "all objects" : plural(items.length, "item"));

/** @param {(cursor: Query | undefined) => Promise<Listing>} list */
async function* pagesOf(list) {
  /** @type {Query | undefined} */
  let cursor;
  do {
    const { items, next } = await withRetries(undefined, () => list(cursor));
    yield items;
    cursor = next;
  } while (cursor);
}

/**
 * The chosen objects, and the objects in the chosen folders.
 * @param {string} bucket
 * @param {Chosen[]} items
 * @param {string} [time] the folders are listed as they were then
 * @returns {AsyncGenerator<Chosen[]>}
 */
async function* objectsIn(bucket, items, time) {
  for (const item of items) {
    const prefix = item.key;
    if (item.kind !== "folder") yield [item];
    else if (time) yield* pagesOf((cursor) => listAsOf(bucket, { prefix, ...cursor }, time));
    else yield* pagesOf((cursor) => listObjects(bucket, { prefix, ...cursor }));
  }
}

/**
 * All versions and delete markers of the chosen keys and folders.
 * @param {string} bucket
 * @param {Chosen[]} items
 */
async function* versionsIn(bucket, items) {
  for (const { kind, key } of items) {
    yield* pagesOf((cursor) => (kind === "folder"
      ? listVersions(bucket, { prefix: key, ...cursor })
      : versionsOf({ bucket, key }, cursor)));
  }
}

/**
 * An item that names a version is deleted permanently, and no other version of its key.
 * @param {string} bucket
 * @param {Chosen[]} items
 * @param {boolean} allVersions of the other items
 */
export function startDelete(bucket, items, allVersions) {
  async function* pages() {
    const [versions, others] = [true, false].map((named) =>
      items.filter(({ version }) => Boolean(version) === named));
    yield versions;
    yield* (allVersions ? versionsIn : objectsIn)(bucket, others);
  }
  startJob({
    title: `Delete ${nameOfAll(items)}`,
    noun: allVersions || items.some(({ version }) => version) ? "version" : "object",
    verb: "deleted",
    pages: pages(),
    batch: DELETES_PER_REQUEST,
    run: (batch, { signal }) => withRetries(signal, () => deleteEach(bucket, batch)),
  });
}

/**
 * @param {string} bucket
 * @param {Chosen[]} items
 * @param {number} since objects that were deleted earlier stay deleted
 */
export function startUndelete(bucket, items, since) {
  startJob({
    title: `Undelete ${nameOfAll(items)}`,
    noun: "object",
    verb: "undeleted",
    pages: deletedObjects(versionsIn(bucket, items), since),
    batch: DELETES_PER_REQUEST,
    run: (batch, { signal }) => undeleteEach(bucket, batch, signal),
  });
}

/**
 * A job must not list what it has written, or write what it has yet to read.
 * @param {Relocation} relocation
 */
function refuseOverlap({ from, to, items }) {
  if (from !== to) return;
  for (const source of items) {
    for (const { kind, to: target } of items) {
      if (target === source.key) throw new Error(`"${target}" is there already.`);
      if (source.kind === "folder" && target.startsWith(source.key)) {
        throw new Error(`The folder "${source.key}" cannot be put into itself.`);
      }
      if (kind === "folder" && source.key.startsWith(target)) {
        throw new Error(`"${source.key}" is inside the target "${target}". Rename it first.`);
      }
    }
  }
}

/**
 * @param {Relocation} relocation
 * @param {{ action: string, verb: string, time?: string }} options
 * @param {(copy: Copy) => Promise<unknown>} perform
 */
function startRelocation({ from, to, items, replace }, { action, verb, time }, perform) {
  async function* pages() {
    for (const item of items) {
      for await (const page of objectsIn(from, [item], time)) {
        yield page.map(({ key, version }) =>
          ({ key, version, target: item.to + key.slice(item.key.length) }));
      }
    }
  }
  startJob({
    title: `${action} ${nameOfAll(items)}`,
    noun: "object",
    verb,
    pages: pages(),
    batch: 1,
    async run([{ key, version, target }], control) {
      const source = { bucket: from, key, version };
      try {
        await perform({ source, target: { bucket: to, key: target }, replace, ...control });
        return [];
      } catch (error) {
        if (!(error instanceof TargetExists)) throw error;
        return [{ key, reason: `Skipped, because "${target}" exists.`, skipped: true }];
      }
    },
  });
}

/**
 * Throws if the copy is impossible.
 * @param {Relocation} relocation
 * @param {string} [time] copies the folders as they were then, also onto themselves
 */
export function startCopy(relocation, time) {
  const restores = time && relocation.items.every(({ key, to }) => key === to);
  if (!restores) refuseOverlap(relocation);
  startRelocation(relocation, { action: "Copy", verb: "copied", time }, copyObject);
}

/**
 * Throws if the move is impossible.
 * @param {Relocation} relocation
 * @param {string | undefined} versioning of the source's bucket, if the user may read it
 */
export function startMove(relocation, versioning) {
  refuseOverlap(relocation);
  // A renamed version keeps its date, so the bucket's past would show it under its new name.
  const mayKeepVersions = versioning === undefined || versioning === "Enabled";
  const renames = relocation.from === relocation.to && !mayKeepVersions;
  const perform = renames ? renameObject : moveObject;
  startRelocation(relocation, { action: "Move", verb: "moved" }, perform);
}
