// The queue of uploads. It belongs to no page, so uploads continue while the user navigates.

import { messageOf } from "../lib/format.js";
import { dataChanged, Topic } from "../lib/topic.js";
import { ApiError } from "./http.js";
import { getVersioning } from "./s3.js";
import { PART_BYTES, sendFile } from "./transfer.js";

/**
 * @typedef {object} Upload
 * @property {number} id
 * @property {import("./s3.js").ObjectTarget} target
 * @property {File} file
 * @property {boolean} replace
 * @property {"waiting" | "sending" | "done" | "exists" | "failed" | "canceled"} state
 * @property {number} sent
 * @property {string} [error]
 * @property {AbortController} [controller]
 */

/** @typedef {{ name: string, file: File }} NamedFile `name` includes the dropped folders */

const PARALLEL_FILES = 3;

export const uploadsChanged = new Topic();

/** @type {Upload[]} */
export let uploads = [];
let nextId = 0;
/** No upload before this index waits. It spares a large folder a search after each file. */
let firstWaiting = 0;
/** Of PARALLEL_FILES. */
let taken = 0;

/** @param {Upload} upload */
export const isActive = ({ state }) => state === "waiting" || state === "sending";

addEventListener("beforeunload", (event) => {
  if (uploads.some(isActive)) event.preventDefault();
});

/**
 * @param {string} bucket
 * @param {string} prefix
 * @param {NamedFile[]} files
 */
export async function enqueue(bucket, prefix, files) {
  // With versioning, nothing is lost by replacing an object. Otherwise the user is asked.
  const replace = await getVersioning(bucket).catch(() => "") === "Enabled";
  for (const { name, file } of files) {
    const target = { bucket, key: prefix + name };
    uploads.push({ id: nextId++, target, file, replace, state: "waiting", sent: 0 });
  }
  advance();
}

/** @param {Upload[]} chosen uploads that failed, or found an existing object to replace */
export function retry(chosen) {
  for (const upload of chosen) {
    upload.replace ||= upload.state === "exists";
    upload.state = "waiting";
    upload.sent = 0;
  }
  firstWaiting = 0;
  advance();
}

/** @param {Upload[]} chosen */
export function cancel(chosen) {
  for (const upload of chosen) {
    if (upload.state === "waiting") upload.state = "canceled";
    upload.controller?.abort();
  }
  advance();
}

export function forgetFinished() {
  uploads = uploads.filter(isActive);
  firstWaiting = 0;
  uploadsChanged.publish();
}

/** @param {Upload} upload */
const weight = ({ file }) => (file.size > PART_BYTES ? PARALLEL_FILES : 1);

/** Starts what may start: a few small files, or one large file, whose parts are parallel. */
function advance() {
  for (; firstWaiting < uploads.length; firstWaiting++) {
    const upload = uploads[firstWaiting];
    if (upload.state !== "waiting") continue;
    if (taken + weight(upload) > PARALLEL_FILES) break;
    run(upload);
  }
  uploadsChanged.publish();
}

/** @param {Upload} upload */
async function run(upload) {
  upload.state = "sending";
  taken += weight(upload);
  upload.controller = new AbortController();
  const { signal } = upload.controller;
  const progress = (/** @type {number} */ bytes) => {
    upload.sent = bytes;
    uploadsChanged.publish();
  };
  try {
    await sendFile({ ...upload, signal, progress });
    upload.state = "done";
  } catch (error) {
    upload.error = messageOf(error);
    if (signal.aborted) upload.state = "canceled";
    else upload.state = error instanceof ApiError && error.status === 412 ? "exists" : "failed";
  }
  taken -= weight(upload);
  advance();
  if (upload.file.size > PART_BYTES || taken === 0) dataChanged.publish();
}
