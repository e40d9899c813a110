// Makes the newest version of deleted objects current again.

import { copyObject, TargetExists } from "./copy.js";
import { withRetries } from "./retry.js";
import { deleteEach, versionsOf } from "./s3.js";

/** @import { Item, ObjectTarget } from "./s3.js" */

/**
 * @typedef {object} Deleted
 * @property {string} key
 * @property {string} [version] the newest one
 * @property {Item[]} markers that hide it
 */

/**
 * While versioning is suspended, a new object takes the id "null" over from such a marker.
 * Deleting that id could therefore delete an object that was written after the listing.
 * @param {Deleted} object
 */
const hasNullMarker = ({ markers }) => markers.some(({ version }) => version === "null");

/**
 * @param {string} bucket
 * @param {Deleted[]} objects
 * @param {AbortSignal} signal
 * @returns {Promise<{ key: string, reason: string }[]>} those that were refused
 */
export async function undeleteEach(bucket, objects, signal) {
  const markers = objects.flatMap((object) => (hasNullMarker(object) ? [] : object.markers));
  const refused = await withRetries(signal, () => deleteEach(bucket, markers));
  const failures = new Map(refused.map(({ key, reason }) => [key, { key, reason }]));
  for (const { key, version } of objects.filter(hasNullMarker)) {
    try {
      const places = { source: { bucket, key, version }, target: { bucket, key } };
      await copyObject({ ...places, replace: false, signal, advance() {} });
    } catch (error) {
      if (signal.aborted || !(error instanceof Error)) throw error;
      const reason = error instanceof TargetExists ? "It has been written again." : error.message;
      failures.set(key, { key, reason });
    }
  }
  return [...failures.values()];
}

/** @param {ObjectTarget} target */
export async function undelete(target) {
  const { bucket, key } = target;
  const { items } = await versionsOf(target);
  const newest = items.findIndex((item) => item.kind === "object");
  if (newest < 0) throw new Error("No version of this object is left.");
  const object = { key, version: items[newest].version, markers: items.slice(0, newest) };
  const [failure] = await undeleteEach(bucket, [object], new AbortController().signal);
  if (failure) throw new Error(`Could not undelete "${key}": ${failure.reason}`);
}
