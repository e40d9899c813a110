// Shows an object's content without ever running it. HTML is shown as its source, and SVG only
// through <img>, where browsers run no scripts.

import { request } from "../../api/http.js";
import { s3Url } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { bytes } from "../../lib/format.js";
import { body, codeBlock, empty, muted } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { withState } from "../../ui/state.js";

const TEXT_BYTES = 256 * 1024;
const IMAGE_BYTES = 64 * 1024 * 1024;

const unavailable = () => empty("file", "No preview", "Download the object to open it.");

/**
 * @param {ArrayBuffer} data
 * @param {boolean} [cut] whether the data may end within a character
 * @returns {string | undefined} undefined if the data is not text in UTF-8
 */
export function decodeText(data, cut = false) {
  try {
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
    const text = decoder.decode(data, { stream: cut });
    return text.includes("\0") ? undefined : text;
  } catch {
    return undefined;
  }
}

/**
 * @param {string} url
 * @param {number} size
 * @param {string} etag
 */
function textPreview(url, size, etag) {
  const cut = size > TEXT_BYTES;
  const fetch = async () => {
    const response = await request("GET", url, { headers: { Range: `bytes=0-${TEXT_BYTES - 1}` } });
    return decodeText(await response.arrayBuffer(), cut);
  };
  return load(fetch, (text) => (text === undefined ? unavailable() : body(
    codeBlock(text, "Content"),
    cut && muted(`The first ${bytes(TEXT_BYTES)} of ${bytes(size)}.`))), { watch: etag });
}

/**
 * @param {import("../../api/s3.js").ObjectTarget} target
 * @param {Headers} headers
 */
export function preview(target, headers) {
  const size = Number(headers.get("content-length"));
  const etag = headers.get("etag") ?? "";
  const [family] = (headers.get("content-type") ?? "").toLowerCase().split("/");
  if (size === 0) return empty("file", "This object is empty");
  if (headers.has("content-encoding") || (family === "image" && size > IMAGE_BYTES)) {
    return unavailable();
  }
  if (!["image", "audio", "video"].includes(family)) return textPreview(s3Url(target), size, etag);

  // The ETag in the URL keeps the browser from showing an earlier content from its cache.
  const src = s3Url(target, { "response-cache-control": `private, etag=${etag}` });
  return withState({ failed: false }, ({ failed }, update) => {
    if (failed) return unavailable();
    const onError = () => update({ failed: true });
    return h("div.media", family === "image"
      ? h("img", { src, alt: target.key, onError })
      : h(family, { src, controls: true, preload: "metadata", onError }));
  }, etag);
}
