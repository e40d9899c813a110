// Copies, moves and renames one object. Its bytes do not pass through the browser.

import { textOf } from "../lib/xml.js";
import { ApiError, request } from "./http.js";
import { writeInParts } from "./multipart.js";
import { appliedOnce, withRetries, writeCondition } from "./retry.js";
import { copySource, exists, getTags, s3, s3Url } from "./s3.js";

/** @import { ObjectTarget } from "./s3.js" */

/**
 * @typedef {object} Copy
 * @property {ObjectTarget} source
 * @property {ObjectTarget} target
 * @property {boolean} replace if false, an existing target causes the error TargetExists
 * @property {AbortSignal} signal
 * @property {(share: number) => void} advance gets the share of each part that has been copied
 */

/** One request may copy 5 GiB, but could not be canceled, and would outlast a proxy's timeout. */
const PART_BYTES = 64 * 1024 * 1024;

/** The headers that a copy does not inherit from its source. */
const NOT_INHERITED = /^x-amz-(server-side-encryption|storage-class|website-redirect-location)/;
/** Those that it does inherit, unless it is made in parts. */
const METADATA =
  /^(x-amz-meta-|content-(type|disposition|language|encoding)|cache-control|expires)/;

/** @type {Record<number, string | undefined>} by status: a response to HEAD has no explanation */
const UNREADABLE = {
  400: "It is encrypted with a key that only its client has.",
  404: "It no longer exists.",
};

export class TargetExists extends Error {}

/**
 * @param {unknown} error
 * @param {number} status
 */
const hasStatus = (error, status) => error instanceof ApiError && error.status === status;

/**
 * @param {Headers} headers
 * @param {RegExp} names
 */
const pick = (headers, names) =>
  Object.fromEntries([...headers].filter(([name]) => names.test(name)));

/** @param {Copy} copy */
async function describeSource({ source, signal }) {
  try {
    return (await withRetries(signal, () => request("HEAD", s3Url(source)))).headers;
  } catch (error) {
    const reason = error instanceof ApiError && UNREADABLE[error.status];
    throw reason ? new Error(reason, { cause: error }) : error;
  }
}

/**
 * The headers that give a copy the encryption, storage class, redirect and end of its source.
 * @param {Headers} source
 */
function settingsOf(source) {
  const settings = pick(source, NOT_INHERITED);
  // The class of a moved object is the name of its tier, to which only rules can move the copy.
  if (source.has("x-drumlin-tier")) delete settings["x-amz-storage-class"];
  const timeIn = (/** @type {string} */ name) => Date.parse(source.get(name) ?? "");
  const left = timeIn("x-drumlin-expires") - timeIn("date");
  // An older version may be past its end, and is copied to get it back.
  if (left > 0) settings["x-drumlin-ttl"] = String(Math.ceil(left / 1000));
  return settings;
}

/**
 * @param {Copy} copy
 * @param {Headers} found the source's
 */
async function write({ source, target, replace, signal, advance }, found) {
  const size = Number(found.get("content-length"));
  const from = {
    "x-amz-copy-source": copySource(source),
    "x-amz-copy-source-if-match": found.get("etag") ?? "",
  };
  if (size <= PART_BYTES) {
    const headers = { ...from, ...settingsOf(found), ...writeCondition(replace) };
    const result = await withRetries(signal, () => s3("PUT", s3Url(target), undefined, headers));
    if (!textOf(result, "ETag")) throw new Error("The server has not confirmed the copy.");
    return;
  }
  const headers = { ...pick(found, METADATA), ...settingsOf(found) };
  if (found.has("x-amz-tagging-count")) {
    const tags = await withRetries(signal, () => getTags(source));
    headers["x-amz-tagging"] = tags.map((tag) => tag.map(encodeURIComponent).join("=")).join("&");
  }
  const plan = { target, size, partBytes: PART_BYTES, headers, replace, signal };
  await writeInParts(plan, async (part) => {
    const result = await withRetries(part.signal, () => s3("PUT", part.url, undefined,
      { ...from, "x-amz-copy-source-range": `bytes=${part.start}-${part.end - 1}` }));
    advance((part.end - part.start) / size);
    return { etag: textOf(result, "ETag"), checksum: textOf(result, "ChecksumCRC32") };
  });
}

/**
 * @param {Copy} copy
 * @returns {Promise<Headers>} of the source as it was copied
 */
export async function copyObject(copy) {
  const found = await describeSource(copy);
  try {
    await write(copy, found);
  } catch (error) {
    if (!hasStatus(error, 412)) throw error;
    if (!copy.replace && await exists(copy.target)) throw new TargetExists();
    throw new Error("It changed while it was copied.", { cause: error });
  }
  return found;
}

/**
 * Deletes the source once the copy is confirmed, and only if it is still what was copied.
 * @param {Copy} copy
 */
export async function moveObject(copy) {
  const found = await copyObject(copy);
  const unchanged = {
    ...appliedOnce(),
    "If-Match": found.get("etag") ?? "",
    "x-amz-if-match-last-modified-time": found.get("last-modified") ?? "",
  };
  try {
    // Canceling here would leave the object in both places.
    await withRetries(undefined, () => s3("DELETE", s3Url(copy.source), undefined, unchanged));
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.status === 404) return;
    const reason = error.status === 412 ? "It has changed since." : error.message;
    throw new ApiError(error.status, error.code, `Copied, but not deleted here. ${reason}`);
  }
}

/**
 * Moves an object within its bucket in one atomic step, which keeps its date.
 * @param {Copy} copy
 */
export async function renameObject({ source, target, replace, signal }) {
  const headers = { "x-amz-rename-source": copySource(source), ...writeCondition(replace) };
  const url = s3Url(target, { renameObject: "" });
  try {
    await withRetries(signal, () => s3("PUT", url, undefined, headers));
  } catch (error) {
    throw hasStatus(error, 412) ? new TargetExists() : error;
  }
}
