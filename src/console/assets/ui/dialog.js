// Modal dialogs. The browser keeps the focus inside, closes them on Escape, and returns the focus.

import { focusHeading, h, render } from "../lib/dom.js";
import { dataChanged } from "../lib/topic.js";
import { button } from "./elements.js";
import { form } from "./form.js";
import { toast } from "./toast.js";

/** @import { Child } from "../lib/dom.js" */
/** @import { FormProps } from "./form.js" */

let nextId = 0;

/**
 * @param {string} title
 * @param {(close: () => void, closed: AbortSignal) => Child} content
 * @param {boolean} [wide]
 */
export function openDialog(title, content, wide = false) {
  const dialog = document.createElement("dialog");
  const id = `dialog-${nextId++}`;
  dialog.classList.toggle("wide", wide);
  dialog.setAttribute("aria-labelledby", id);
  document.body.append(dialog);
  const closed = new AbortController();
  const inner = content(() => dialog.close(), closed.signal);
  const root = render(h("div.stack", h("h2.name", { id }, title), inner), dialog);
  dialog.addEventListener("close", () => {
    closed.abort();
    render(null, dialog, root); // unmounts the components
    dialog.remove();
    if (document.activeElement === document.body) focusHeading();
  });
  dialog.showModal();
}

export function closeDialogs() {
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
}

/**
 * A dialog that changes something. It stays open if that fails. Otherwise the page is loaded
 * again, and `done` is announced. If `run` returns a function, that is called after closing.
 * @param {FormProps & { title: string, done?: string, wide?: boolean }} props
 */
export function formDialog({ title, done, wide, run, ...rest }) {
  openDialog(title, (close) => form({
    ...rest,
    buttons: button("Cancel", close),
    async run(values) {
      let next;
      try {
        next = await run(values);
      } catch (error) {
        dataChanged.publish(); // some of its steps may have succeeded
        throw error;
      }
      close();
      if (done) toast("good", done);
      if (typeof next === "function") next();
      dataChanged.publish();
    },
  }), wide);
}

/**
 * Asks before something is destroyed. The focus starts on Cancel.
 * @param {{ title: string, text: string, action?: string, done: string, run: () => unknown }} props
 */
export function confirmDialog({ text, action = "Delete", ...rest }) {
  formDialog({ ...rest, action, danger: true, fields: h("p.name", text) });
}

/**
 * @param {string} title
 * @param {...Child} content
 */
export function resultDialog(title, ...content) {
  openDialog(title, (close) => [
    content, h("div.form-buttons", button("Done", close, { kind: "primary" })),
  ], true);
}

/**
 * Keeps a form from overwriting what was saved after its page had loaded.
 * @param {Element | string | undefined} shown
 * @param {Element | string | undefined} current
 */
export function requireUnchanged(shown, current) {
  const same = shown instanceof Element && current instanceof Element
    ? shown.isEqualNode(current) : shown === current;
  if (!same) throw new Error("Someone has changed this meanwhile. Reload the page to see it.");
}
