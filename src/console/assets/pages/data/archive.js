// Downloads a folder, or some of its entries, as a ZIP file.

import { request } from "../../api/http.js";
import { archiveUrl } from "../../api/s3.js";
import { messageOf } from "../../lib/format.js";
import { toast } from "../../ui/toast.js";

/** @import { Folder } from "../../api/folder-listing.js" */

/** Nodes take 32 KiB of address and headers by default. */
const MAX_URL_LENGTH = 24000;

/**
 * A frame does not reveal why it was refused, but the same request by a script does.
 * @param {string} url
 */
async function explainRefusal(url) {
  try {
    const response = await request("GET", url);
    await response.body?.cancel();
    toast("bad", "The download has not begun. Try again.");
  } catch (error) {
    toast("bad", messageOf(error));
  }
}

/**
 * The browser streams the file to disk through a hidden frame, which loads a document only if the
 * server refuses. Nothing tells when a download has begun, so the frame of one stays.
 * @param {Folder} folder
 * @param {string[]} [names]
 */
export function downloadArchive(folder, names) {
  const src = archiveUrl(folder, names);
  if (src.length > MAX_URL_LENGTH) {
    toast("bad", "These names are too long for one download. Select fewer, or the whole folder.");
    return;
  }
  const withdraw = toast("good", "Preparing the ZIP file.");
  const frame = Object.assign(document.createElement("iframe"), { src, hidden: true });
  frame.addEventListener("load", () => {
    // An error has an origin of its own. A document that can be read is the frame's empty one.
    if (frame.contentDocument) return;
    frame.remove();
    withdraw();
    explainRefusal(src);
  });
  document.body.append(frame);
}

/**
 * The attributes of a link to a folder's archive.
 * @param {Folder} folder
 */
export const archiveLink = (folder) => ({
  href: archiveUrl(folder),
  onClick(/** @type {Event} */ event) {
    event.preventDefault();
    downloadArchive(folder);
  },
});
