// Sends one file to S3: in one request if it is small, otherwise in parts.

import { crc32 } from "../lib/crc32.js";
import { ApiError, commonHeaders, refusal, UNREACHABLE } from "./http.js";
import { writeInParts } from "./multipart.js";
import { withRetries, writeCondition } from "./retry.js";
import { s3Url } from "./s3.js";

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

/** @param {Transfer} transfer */
export async function sendFile(transfer) {
  const { target, file, replace, signal, progress } = transfer;
  const headers = { "Content-Type": file.type || "application/octet-stream" };
  if (file.size <= PART_BYTES) {
    await put(s3Url(target), file, { ...headers, ...writeCondition(replace) }, transfer);
    return;
  }
  const plan = { target, size: file.size, partBytes: PART_BYTES, headers, replace, signal };
  let total = 0;
  await writeInParts(plan, (part) => {
    let sent = 0;
    return put(part.url, file.slice(part.start, part.end), {}, {
      signal: part.signal,
      progress(bytes) {
        total += bytes - sent;
        sent = bytes;
        progress(total);
      },
    });
  });
}
