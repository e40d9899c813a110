// An area that accepts dropped files and folders, and a file chooser for the keyboard.

import { h } from "../lib/dom.js";
import { messageOf } from "../lib/format.js";
import { icon } from "./icons.js";
import { withState } from "./state.js";
import { toast } from "./toast.js";

/** @import { NamedFile } from "../api/uploads.js" */
/** @import { Child } from "../lib/dom.js" */

/** @param {File} file */
const named = (file) => ({ name: file.webkitRelativePath || file.name, file });

/**
 * @param {FileSystemEntry} entry
 * @returns {Promise<NamedFile[]>}
 */
async function filesBelow(entry) {
  if (entry.isFile) {
    const source = /** @type {FileSystemFileEntry} */ (entry);
    const file = await new Promise((resolve, reject) => source.file(resolve, reject));
    return [{ name: entry.fullPath.slice(1), file }];
  }
  const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
  const found = [];
  for (;;) {
    /** @type {FileSystemEntry[]} */
    const batch = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    if (batch.length === 0) return found.flat();
    for (const child of batch) found.push(await filesBelow(child));
  }
}

/** @param {DataTransfer} dropped */
async function filesOf(dropped) {
  const lists = [...dropped.items].map((item) => {
    const entry = item.webkitGetAsEntry();
    const file = item.getAsFile();
    if (entry) return filesBelow(entry);
    return file ? [named(file)] : [];
  });
  return (await Promise.all(lists)).flat();
}

/**
 * @param {(files: NamedFile[]) => void} accept
 * @param {boolean} [folder] the user chooses one folder, with all files below it
 */
export function chooseFiles(accept, folder = false) {
  const input = Object.assign(document.createElement("input"),
    { type: "file", multiple: true, webkitdirectory: folder });
  input.addEventListener("change", () => accept([...(input.files ?? [])].map(named)));
  input.click();
}

/**
 * @param {string} label
 * @param {(files: NamedFile[]) => void} accept
 * @param {Child} content
 */
export function dropZone(label, accept, content) {
  return withState({ over: false }, ({ over }, update) => h("div.drop-zone", {
    onDragOver(/** @type {DragEvent} */ event) {
      if (!event.dataTransfer?.types.includes("Files")) return;
      event.preventDefault();
      if (!over) update({ over: true });
    },
    onDragLeave: () => update({ over: false }),
    onDrop(/** @type {DragEvent} */ event) {
      event.preventDefault();
      update({ over: false });
      if (!event.dataTransfer) return;
      filesOf(event.dataTransfer).then(accept, (error) => toast("bad", messageOf(error)));
    },
  }, content, over && h("div.drop-hint", icon("upload"), h("strong.name", label))));
}
