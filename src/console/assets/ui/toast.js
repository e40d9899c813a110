// Short messages about the outcome of an action.

import { h, render } from "../lib/dom.js";
import { messageOf } from "../lib/format.js";
import { dataChanged } from "../lib/topic.js";
import { icon } from "./icons.js";

const VISIBLE_MS = { good: 4000, bad: 12000 };
const MAX_SHOWN = 2;

/**
 * @param {"good" | "bad"} tone
 * @param {string} text
 * @returns {() => void} removes it early
 */
export function toast(tone, text) {
  const region = /** @type {HTMLElement} */ (document.getElementById("toasts"));
  const element = render(h("div.toast", { class: tone }, icon(tone), h("span.name", text)), region);
  if (region.children.length > MAX_SHOWN) region.querySelector(".good")?.remove();
  const remove = () => element.remove();
  setTimeout(remove, VISIBLE_MS[tone]);
  return remove;
}

/**
 * Makes a change that needs no dialog, reports its outcome, and loads the page's data again.
 * @param {() => Promise<unknown>} action
 * @param {string} [done]
 */
export async function act(action, done) {
  try {
    await action();
    if (done) toast("good", done);
  } catch (error) {
    toast("bad", messageOf(error));
  }
  dataChanged.publish();
}
