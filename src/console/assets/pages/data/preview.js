// Shows an object's content without ever running it. HTML is shown as its source, and SVG only
// through <img>, where browsers run no scripts. A PDF is left to the browser's viewer, in a frame
// whose response cannot be taken for any other type.

import { request } from "../../api/http.js";
import { s3Url } from "../../api/s3.js";
import { controlOf, h } from "../../lib/dom.js";
import { bytes } from "../../lib/format.js";
import { body, button, codeBlock, empty, muted } from "../../ui/elements.js";
import { select } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { withState } from "../../ui/state.js";

/** @import { ObjectTarget } from "../../api/s3.js" */

const TEXT_BYTES = 256 * 1024;
const IMAGE_BYTES = 64 * 1024 * 1024;
const PDF = "application/pdf";

/** @type {[name: string, label: string][]} by the names that TextDecoder gives them */
const ENCODINGS = [
  ["utf-8", "UTF-8"], ["utf-16le", "UTF-16, little-endian"], ["utf-16be", "UTF-16, big-endian"],
  ["windows-1252", "Western (Windows-1252)"], ["iso-8859-15", "Western (ISO 8859-15)"],
  ["windows-1250", "Central European (Windows-1250)"],
  ["iso-8859-2", "Central European (ISO 8859-2)"],
  ["windows-1251", "Cyrillic (Windows-1251)"], ["koi8-r", "Cyrillic (KOI8-R)"],
  ["windows-1253", "Greek (Windows-1253)"], ["windows-1254", "Turkish (Windows-1254)"],
  ["windows-1255", "Hebrew (Windows-1255)"], ["windows-1256", "Arabic (Windows-1256)"],
  ["shift_jis", "Japanese (Shift JIS)"], ["euc-jp", "Japanese (EUC-JP)"],
  ["gb18030", "Chinese (GB 18030)"], ["big5", "Chinese (Big5)"], ["euc-kr", "Korean (EUC-KR)"],
];

/** @type {[type: string, start: RegExp][]} how files begin, in hexadecimal */
const SIGNATURES = [
  ["image/png", /^89504e470d0a1a0a/], ["image/jpeg", /^ffd8ff/], ["image/gif", /^474946383[79]61/],
  ["image/webp", /^52494646.{8}57454250/], ["image/avif", /^00.{6}6674797061766966/],
  ["audio/wav", /^52494646.{8}57415645/], ["audio/mpeg", /^4944330[234]00/],
  ["audio/flac", /^664c6143[08]0/], ["audio/ogg", /^4f67675300/],
  ["video/webm", /^1a45dfa3/], ["video/mp4", /^00.{6}66747970/], [PDF, /^255044462d/],
];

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
 * A byte order mark counts first, then the stored type. Other text that is not UTF-8 is a guess.
 * @param {ArrayBuffer} data
 * @param {boolean} cut
 * @param {string} type
 * @returns {string | undefined} undefined if the data is not text
 */
function encodingOf(data, cut, type) {
  const octets = new Uint8Array(data);
  if (octets[0] === 0xff && octets[1] === 0xfe) return "utf-16le";
  if (octets[0] === 0xfe && octets[1] === 0xff) return "utf-16be";
  try {
    const declared = type.match(/;\s*charset="?([^\s";]+)/)?.[1];
    if (declared) return new TextDecoder(declared).encoding;
  } catch {
    // The browser does not know this name.
  }
  if (decodeText(data, cut) !== undefined) return "utf-8";
  const binary = octets.some((octet) => octet < 9 || (octet > 13 && octet < 26));
  return binary && !type.startsWith("text/") ? undefined : "windows-1252";
}

/**
 * @param {ArrayBuffer} data
 * @param {number} size of the whole object
 * @param {string} type
 */
function decoded(data, size, type) {
  const cut = size > data.byteLength;
  const likely = encodingOf(data, cut, type);
  if (!likely) return unavailable();
  const choices = ENCODINGS.some(([name]) => name === likely) ? ENCODINGS : [likely, ...ENCODINGS];
  return withState({ encoding: likely }, ({ encoding }, update) => body(
    codeBlock(new TextDecoder(encoding).decode(data, { stream: cut }), "Content"),
    h("div.row.encoding",
      select("Encoding", "encoding", choices, {
        value: likely,
        onChange: (/** @type {Event} */ event) => update({ encoding: controlOf(event).value }),
      }),
      cut && muted(`The first ${bytes(TEXT_BYTES)} of ${bytes(size)}.`))), likely);
}

/**
 * Waits for the user, because a viewer does much with a file, and may take the keyboard's focus.
 * @param {string} src
 * @param {string} title
 * @param {string} etag
 */
const pdfPreview = (src, title, etag) => withState({ shown: false }, ({ shown }, update) => (shown
  ? h("iframe.document", { src: `${src}#navpanes=0`, title })
  : empty("file", "A PDF document", "Your browser's viewer shows it here.",
    button("Show PDF", () => update({ shown: true })))), `pdf ${etag}`);

/** @param {ArrayBuffer} data the start of a file */
function typeByContent(data) {
  const start = [...new Uint8Array(data.slice(0, 12))]
    .map((octet) => octet.toString(16).padStart(2, "0")).join("");
  return SIGNATURES.find(([, signature]) => signature.test(start))?.[0];
}

/**
 * @param {ObjectTarget} target
 * @param {string} type of a PDF, an image, audio or video
 * @param {number} size
 * @param {string} etag
 */
function mediaPreview(target, type, size, etag) {
  const [family] = type.split("/");
  if (family === "image" && size > IMAGE_BYTES) return unavailable();
  // The ETag in the URL keeps the browser from showing an earlier content from its cache.
  const query = { "response-cache-control": `private, etag=${etag}` };
  if (type.startsWith(PDF)) {
    // Whatever is stored by now, the frame gets it as a PDF.
    const asPdf = { "response-content-type": PDF, "response-content-disposition": "inline" };
    return navigator.pdfViewerEnabled
      ? pdfPreview(s3Url(target, { ...query, ...asPdf }), target.key, etag)
      : unavailable();
  }
  const src = s3Url(target, { ...query, "response-content-type": type });
  return withState({ failed: false }, ({ failed }, update) => {
    if (failed) return unavailable();
    const onError = () => update({ failed: true });
    return h("div.media", family === "image"
      ? h("img", { src, alt: target.key, onError })
      : h(family, { src, controls: true, preload: "metadata", onError }));
  }, etag);
}

/**
 * @param {ObjectTarget} target
 * @param {Headers} headers
 */
export function preview(target, headers) {
  const size = Number(headers.get("content-length"));
  const etag = headers.get("etag") ?? "";
  const type = (headers.get("content-type") ?? "").toLowerCase();
  if (size === 0) return empty("file", "This object is empty");
  if (headers.has("content-encoding")) return unavailable();
  if (type.endsWith("/octet-stream") && /\.pdf$/i.test(target.key)) {
    return mediaPreview(target, PDF, size, etag);
  }
  if (type.startsWith(PDF) || /^(image|audio|video)\//.test(type)) {
    return mediaPreview(target, type, size, etag);
  }
  const range = { headers: { Range: `bytes=0-${TEXT_BYTES - 1}` } };
  const fetch = async () => (await request("GET", s3Url(target), range)).arrayBuffer();
  return load(fetch, (data) => {
    // Many clients send no type, or a default one.
    const found = !type.startsWith("text/") && typeByContent(data);
    return found ? mediaPreview(target, found, size, etag) : decoded(data, size, type);
  }, { watch: etag });
}
