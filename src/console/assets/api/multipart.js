// Writes an object in parts, which are uploaded or copied.

import { inParallel } from "../lib/parallel.js";
import { textOf } from "../lib/xml.js";
import { ApiError } from "./http.js";
import { withRetries, writeCondition } from "./retry.js";
import { exists, s3, s3Url } from "./s3.js";

/** @import { Tree } from "../lib/xml.js" */

/**
 * @typedef {object} Plan
 * @property {import("./s3.js").ObjectTarget} target
 * @property {number} size
 * @property {number} partBytes is raised if there would be too many parts
 * @property {Record<string, string>} headers of the new object
 * @property {boolean} replace if false, an existing object causes an error with status 412
 * @property {AbortSignal} signal
 */

/** @typedef {{ url: string, start: number, end: number, signal: AbortSignal }} Part */

const MAX_PARTS = 10000;
// Browsers open six connections to a host. The others keep the pages responsive.
const PARALLEL_PARTS = 3;

/**
 * @param {Plan} plan
 * @param {(part: Part) => Promise<{ etag: string, checksum: string }>} send the checksum is a CRC32
 */
export async function writeInParts({ target, size, partBytes, headers, replace, signal }, send) {
  // The condition is checked at the end. Do not send gigabytes only to learn that it fails.
  if (!replace && await withRetries(signal, () => exists(target))) {
    throw new ApiError(412, "", "It exists.");
  }
  const created = await withRetries(signal, () => s3(
    "POST", s3Url(target, { uploads: "" }), undefined,
    { ...headers, "x-amz-checksum-algorithm": "CRC32" }));
  const uploadId = textOf(created, "UploadId");
  const url = s3Url(target, { uploadId });
  const step = Math.max(partBytes, Math.ceil(size / MAX_PARTS));
  const starts = Array.from({ length: Math.ceil(size / step) }, (_, index) => index * step);
  const failure = new AbortController();
  /** @type {Tree[]} */
  const parts = [];
  try {
    await inParallel(PARALLEL_PARTS, starts, async (start, index) => {
      const { etag, checksum } = await send({
        url: s3Url(target, { partNumber: index + 1, uploadId }),
        start,
        end: Math.min(start + step, size),
        signal: AbortSignal.any([signal, failure.signal]),
      });
      parts[index] = [
        "Part", [["PartNumber", index + 1], ["ETag", etag], ["ChecksumCRC32", checksum]],
      ];
    });
    const condition = writeCondition(replace);
    const result = await withRetries(signal,
      () => s3("POST", url, ["CompleteMultipartUpload", parts], condition));
    if (!textOf(result, "ETag")) throw new Error("The server has not confirmed the object.");
  } catch (error) {
    failure.abort();
    // If this fails too, the bucket's settings list the upload as unfinished.
    await s3("DELETE", url).catch(() => undefined);
    throw error;
  }
}
