// Sends one file to S3: in one request if it is small, otherwise in parts.

import { crc32 } from "../lib/crc32.js";
import { textOf } from "../lib/xml.js";
import { ApiError, commonHeaders, refusal, request, unless, UNREACHABLE } from "./http.js";
import { s3, s3Url } from "./s3.js";

/** @import { Tree } from "../lib/xml.js" */
/** @import { ObjectTarget } from "./s3.js" */

/**
 * @typedef {object} Transfer
 * @property {ObjectTarget} target
 * @property {File} file
 * @property {boolean} replace if false, an existing object causes an error with status 412
 * @property {AbortSignal} signal
 * @property {(bytes: number) => void} progress gets the bytes sent so far
 */

export const PART_BYTES = 8 * 1024 * 1024;
const MAX_PARTS = 10000;
// Browsers open six connections to a host. The others keep the pages responsive.
const PARALLEL_PARTS = 3;
const ATTEMPTS = 8;
const TRANSIENT_STATUSES = [0, 500, 502, 503, 504];

/**
 * @template T
 * @param {AbortSignal} signal
 * @param {() => Promise<T>} action
 */
async function withRetries(signal, action) {
  for (let attempt = 1; ; attempt++) {
    signal.throwIfAborted();
    try {
      return await action();
    } catch (error) {
      const transient = error instanceof ApiError && TRANSIENT_STATUSES.includes(error.status);
      if (!transient || attempt === ATTEMPTS) throw error;
    }
    const pause = Math.min(250 * 2 ** attempt, 10000) * (0.5 + Math.random() / 2);
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}

/**
 * Uses XMLHttpRequest, because fetch does not report the progress of uploads.
 * @param {string} url
 * @param {Blob} blob
 * @param {Record<string, string>} headers
 * @param {Pick<Transfer, "signal" | "progress">} control
 */
async function put(url, blob, headers, { signal, progress }) {
  const checksum = crc32(new Uint8Array(await blob.arrayBuffer()));
  /** @type {string} */
  const etag = await withRetries(signal, () => new Promise((resolve, reject) => {
    const xhr = new XMLHttpRequest();
    const abort = () => xhr.abort();
    xhr.open("PUT", url);
    const all = { ...commonHeaders, ...headers, "x-amz-checksum-crc32": checksum };
    for (const [name, value] of Object.entries(all)) xhr.setRequestHeader(name, value);
    xhr.upload.onprogress = (event) => progress(event.loaded);
    xhr.onloadend = () => {
      signal.removeEventListener("abort", abort);
      if (xhr.status === 200) resolve(xhr.getResponseHeader("ETag") ?? "");
      else if (signal.aborted) reject(signal.reason);
      else if (xhr.status === 0) reject(new ApiError(0, "", UNREACHABLE));
      else reject(refusal(xhr.status, xhr.responseText));
    };
    signal.addEventListener("abort", abort);
    xhr.send(blob);
  }));
  return { etag, checksum };
}

/**
 * @param {Transfer} transfer
 * @param {string} uploadId
 */
async function putParts({ target, file, signal, progress }, uploadId) {
  const size = Math.max(PART_BYTES, Math.ceil(file.size / MAX_PARTS));
  const sent = new Array(Math.ceil(file.size / size)).fill(0);
  const failure = new AbortController();
  /** @type {Tree[]} */
  const parts = [];
  let next = 0;
  let total = 0;
  const work = async () => {
    while (next < sent.length) {
      const index = next++;
      const url = s3Url(target, { partNumber: index + 1, uploadId });
      const { etag, checksum } = await put(url, file.slice(index * size, (index + 1) * size), {}, {
        signal: AbortSignal.any([signal, failure.signal]),
        progress(bytes) {
          total += bytes - sent[index];
          sent[index] = bytes;
          progress(total);
        },
      });
      parts[index] = [
        "Part", [["PartNumber", index + 1], ["ETag", etag], ["ChecksumCRC32", checksum]],
      ];
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_PARTS }, work)).finally(() => failure.abort());
  return parts;
}

/** @param {Transfer} transfer */
export async function sendFile(transfer) {
  const { target, file, replace, signal } = transfer;
  const type = { "Content-Type": file.type || "application/octet-stream" };
  /** @type {Record<string, string>} */
  const condition = replace ? {} : { "If-None-Match": "*" };
  if (file.size <= PART_BYTES) {
    await put(s3Url(target), file, { ...type, ...condition }, transfer);
    return;
  }
  // The condition is checked at the end. Do not send gigabytes only to learn that it fails.
  const look = () => unless(request("HEAD", s3Url(target)), 403, 404);
  if (!replace && await withRetries(signal, look)) throw new ApiError(412, "", "It exists.");

  const created = await withRetries(signal, () => s3(
    "POST", s3Url(target, { uploads: "" }), undefined,
    { ...type, "x-amz-checksum-algorithm": "CRC32" }));
  const uploadId = textOf(created, "UploadId");
  const url = s3Url(target, { uploadId });
  try {
    const parts = await putParts(transfer, uploadId);
    await withRetries(signal, () => s3("POST", url, ["CompleteMultipartUpload", parts], condition));
  } catch (error) {
    // If this fails too, the bucket's settings list the upload as unfinished.
    await s3("DELETE", url).catch(() => undefined);
    throw error;
  }
}
