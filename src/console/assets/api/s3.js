// The S3 API, which the API port serves below /v1/s3/: requests, listings, versions and tags.

import { crc32 } from "../lib/crc32.js";
import { batchesOf } from "../lib/parallel.js";
import { queryString } from "../lib/router.js";
import { findAll, parseXml, textOf, writeXml } from "../lib/xml.js";
import { ApiError, encodeKey, path, refusal, request, unless } from "./http.js";

/** @import { Query } from "../lib/router.js" */
/** @import { Tree } from "../lib/xml.js" */

/** @typedef {{ bucket: string, key?: string, version?: string }} Target */
/** @typedef {Target & { key: string }} ObjectTarget */

/**
 * @typedef {object} Item a line of a listing
 * @property {"folder" | "object" | "marker"} kind
 * @property {string} key
 * @property {number} size
 * @property {string} modified
 * @property {string} [version]
 * @property {boolean} [latest]
 * @property {boolean} [deleted] of a folder: it has only older versions and delete markers
 * @property {boolean} [unchecked] of a folder: it may have had no object at the time that is shown
 * @property {string | number} [field] its value in the index by which a search is ordered
 */

/** @typedef {{ items: Item[], next?: Query }} Listing */

/**
 * @param {Target} target
 * @param {Query} [query]
 */
export function s3Url({ bucket, key, version }, query = {}) {
  const object = key === undefined ? "" : `/${encodeKey(key)}`;
  return path`/v1/s3/${bucket}` + object + queryString({ ...query, versionId: version });
}

/**
 * Sends a request, with an XML document if one is given.
 * @param {string} method
 * @param {string} url
 * @param {Tree} [tree]
 * @param {Record<string, string>} [headers]
 * @returns {Promise<Element | undefined>} the answer's document
 */
export async function s3(method, url, tree, headers = {}) {
  const body = tree && new TextEncoder().encode(writeXml(tree));
  // In CompleteMultipartUpload, the header would be the checksum of the object.
  if (body && tree[0] !== "CompleteMultipartUpload") {
    headers = { ...headers, "x-amz-checksum-crc32": crc32(body) };
  }
  const text = (await (await request(method, url, { body, headers })).text()).trim();
  const answer = text ? parseXml(text) : undefined;
  if (answer?.localName === "Error") throw refusal(500, text); // slow operations fail after 200
  return answer;
}

/**
 * Also false if the user may not know.
 * @param {ObjectTarget} target
 */
export const exists = async (target) =>
  Boolean(await unless(request("HEAD", s3Url(target)), 403, 404));

/**
 * Reads a subresource such as "tagging". Undefined if it is not set.
 * @param {Target} target
 * @param {string} name
 */
export const getSetting = (target, name) => unless(s3("GET", s3Url(target, { [name]: "" })), 404);

/**
 * Writes a subresource, or deletes it if there is no document.
 * @param {Target} target
 * @param {string} name
 * @param {Tree | undefined} tree
 * @param {Record<string, string>} [headers]
 */
export const putSetting = (target, name, tree, headers) =>
  s3(tree ? "PUT" : "DELETE", s3Url(target, { [name]: "" }), tree, headers);

export async function listBuckets() {
  return findAll(await s3("GET", "/v1/s3/"), "Bucket").map((bucket) => ({
    name: textOf(bucket, "Name"),
    created: textOf(bucket, "CreationDate"),
  }));
}

/**
 * @param {string} bucket
 * @returns {Promise<string>} "Enabled", "Suspended", or "" if it was never enabled
 */
export const getVersioning = async (bucket) =>
  textOf(await getSetting({ bucket }, "versioning"), "Status");

/**
 * @param {string} bucket
 * @param {string} status
 */
export const setVersioning = (bucket, status) =>
  putSetting({ bucket }, "versioning", ["VersioningConfiguration", [["Status", status]]]);

/**
 * Reads a field of a listing with encoding-type=url.
 * @param {Element | undefined} parent
 * @param {string} name
 */
export const keyOf = (parent, name) =>
  decodeURIComponent(textOf(parent, name).replaceAll("+", " "));

/** @type {Record<string, Item["kind"] | undefined>} */
const KINDS = {
  CommonPrefixes: "folder", Contents: "object", Version: "object", DeleteMarker: "marker",
};

/**
 * @param {string} bucket
 * @param {Query} query
 */
async function list(bucket, query) {
  const page = await s3("GET", s3Url({ bucket }, { ...query, "encoding-type": "url" }));
  const items = [...(page?.children ?? [])].flatMap((element) => {
    const kind = KINDS[element.localName];
    return kind === undefined ? [] : {
      kind,
      key: keyOf(element, kind === "folder" ? "Prefix" : "Key"),
      size: Number(textOf(element, "Size")),
      modified: textOf(element, "LastModified"),
      version: textOf(element, "VersionId") || undefined,
      latest: textOf(element, "IsLatest") !== "false",
    };
  });
  return { page, items, truncated: textOf(page, "IsTruncated") === "true" };
}

/**
 * @param {string} bucket
 * @param {Query} query
 * @returns {Promise<Listing>}
 */
export async function listObjects(bucket, query) {
  const { page, items, truncated } = await list(bucket, { "list-type": 2, ...query });
  const next = { "continuation-token": textOf(page, "NextContinuationToken") };
  return { items, next: truncated ? next : undefined };
}

/**
 * Uses the first version of the listing, whose marker may be a folder, as that of versions may.
 * @param {string} bucket
 * @param {Query} query
 * @param {Query[string]} marker
 */
export const listObjectsAfter = async (bucket, query, marker) =>
  (await list(bucket, { ...query, marker })).items;

/**
 * @param {string} bucket
 * @param {Query} query
 * @returns {Promise<Listing>}
 */
export async function listVersions(bucket, query) {
  const { page, items, truncated } = await list(bucket, { versions: "", ...query });
  const next = {
    "key-marker": keyOf(page, "NextKeyMarker"),
    "version-id-marker": textOf(page, "NextVersionIdMarker") || undefined,
  };
  return { items, next: truncated ? next : undefined };
}

/**
 * A page of one key's versions, the newest first.
 * @param {ObjectTarget} target
 * @param {Query} [query]
 * @returns {Promise<Listing>}
 */
export async function versionsOf({ bucket, key }, query) {
  const { items, next } = await listVersions(bucket, { prefix: key, ...query });
  return {
    items: items.filter((item) => item.key === key),
    next: next?.["key-marker"] === key ? next : undefined,
  };
}

/** @param {ObjectTarget} source */
export const copySource = ({ bucket, key, version }) =>
  `/${bucket}/${encodeKey(key)}${queryString({ versionId: version })}`;

/**
 * Copies a version onto its key, which makes it the newest one.
 * @param {ObjectTarget} source
 */
export const restoreVersion = (source) => s3("PUT", s3Url({ ...source, version: undefined }),
  undefined, { "x-amz-copy-source": copySource(source) });

const MAX_DELETES = 1000;

/**
 * @param {string} bucket
 * @param {{ key: string, version?: string }[]} items
 * @returns {Promise<{ key: string, version?: string, reason: string }[]>} those that were refused
 */
export async function deleteEach(bucket, items) {
  const refused = [];
  /** @type {Tree[]} */
  const objects = [];
  for (const { key, version } of items) {
    // XML cannot carry every character that a key may have.
    if (!/[\p{Cc}\uFFFE\uFFFF]/u.test(key)) {
      objects.push(["Object", [["Key", key], ["VersionId", version]]]);
      continue;
    }
    try {
      await s3("DELETE", s3Url({ bucket, key, version }));
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
      refused.push({ key, version, reason: error.message });
    }
  }
  const url = s3Url({ bucket }, { delete: "" });
  for (const batch of batchesOf(objects, MAX_DELETES)) {
    const result = await s3("POST", url, ["Delete", [["Quiet", "true"], ...batch]]);
    refused.push(...findAll(result, "Error").map((error) => ({
      key: textOf(error, "Key"),
      version: textOf(error, "VersionId") || undefined,
      reason: textOf(error, "Message"),
    })));
  }
  return refused;
}

/**
 * Throws if one is refused.
 * @param {string} bucket
 * @param {{ key: string, version?: string }[]} items
 */
export async function deleteObjects(bucket, items) {
  const [first] = await deleteEach(bucket, items);
  if (first) throw new Error(`Could not delete "${first.key}": ${first.reason}`);
}

/**
 * @param {Target} target
 * @returns {Promise<[string, string][]>}
 */
export async function getTags(target) {
  const tags = findAll(await getSetting(target, "tagging"), "Tag");
  return tags.map((tag) => [textOf(tag, "Key"), textOf(tag, "Value")]);
}

/**
 * @param {Target} target
 * @param {[string, string][]} tags
 */
export function setTags(target, tags) {
  /** @type {Tree[]} */
  const set = tags.map(([key, value]) => ["Tag", [["Key", key], ["Value", value]]]);
  return putSetting(target, "tagging", set.length > 0 ? ["Tagging", [["TagSet", set]]] : undefined);
}

/** @param {ObjectTarget} target */
export function downloadUrl(target) {
  const name = encodeURIComponent(target.key.split("/").findLast(Boolean) ?? "download")
    .replace(/['()*]/g, (character) => `%${character.charCodeAt(0).toString(16)}`);
  return s3Url(target, { "response-content-disposition": `attachment; filename*=UTF-8''${name}` });
}

/**
 * The address of a ZIP archive of a folder.
 * @param {{ bucket: string, prefix: string, time?: string }} folder
 * @param {string[]} [names] only these of its objects and folders
 */
export const archiveUrl = ({ bucket, prefix, time }, names) =>
  path`/v1/archive/${bucket}` + queryString({ prefix, name: names, as_of: time });
