// The building blocks of pages. None of them has state.

import { h } from "../lib/dom.js";
import { icon } from "./icons.js";

/** @import { Child } from "../lib/dom.js" */
/** @import { IconName } from "./icons.js" */

/** @typedef {"good" | "info" | "warn" | "bad"} Tone */
/** @typedef {[label: string, href: string]} Link */

/**
 * @param {string} label
 * @param {() => unknown} onClick
 * @param {{ icon?: IconName, kind?: "primary" | "danger" | "small", about?: string }} [options]
 *   `about` tells screen readers what the button acts on, where many have the same label
 */
export function button(label, onClick, { icon: name, kind, about } = {}) {
  const attributes = { type: "button", class: kind, "aria-label": about && `${label} ${about}` };
  return h("button.button", { ...attributes, onClick: () => onClick() }, name && icon(name), label);
}

/**
 * @param {IconName} name
 * @param {string} label
 * @param {() => unknown} onClick
 */
export function iconButton(name, label, onClick) {
  const attributes = { type: "button", title: label, "aria-label": label };
  return h("button.icon-button", { ...attributes, onClick: () => onClick() }, icon(name));
}

/**
 * @param {string} label
 * @param {boolean} on
 * @param {(() => unknown) | false} onClick false if the user may not change it
 */
export const toggle = (label, on, onClick) => h("button.toggle", {
  type: "button",
  role: "switch",
  "aria-label": label,
  "aria-checked": String(on),
  disabled: !onClick,
  onClick: () => onClick && onClick(),
}, h("i"), on ? "On" : "Off");

/**
 * @param {Child} label
 * @param {string} href
 */
export const link = (label, href) => h("a", { href }, label);

/**
 * The name of an item in a table, with an icon.
 * @param {IconName} name
 * @param {string} label
 * @param {string} href
 */
export const itemLink = (name, label, href) =>
  h("a.item", { href }, icon(name), h("span.name", label));

/**
 * @param {Child} label
 * @param {Tone} [tone]
 */
export const badge = (label, tone) => h("span.badge", { class: tone }, label);

/** @param {Child} text */
export const muted = (text) => h("span.muted", text);

/** @param {...Child} children */
export const row = (...children) => h("div.row", children);

/** @param {...Child} children */
export const stack = (...children) => h("div.stack", children);

/** @param {...Child} children */
export const columns = (...children) => h("div.columns", children);

/** @param {...Child} children the padded part of a card */
export const body = (...children) => h("div.card-body", children);

/**
 * @param {object} head
 * @param {string} head.title
 * @param {Child} [head.mark] a badge beside the title
 * @param {Child} [head.about]
 * @param {Link[]} [head.trail] the pages above this one
 * @param {Child} [head.actions]
 * @param {...Child} content
 */
export function page({ title, mark, about, trail, actions }, ...content) {
  return h("div.page",
    h("div.page-head",
      h("div",
        trail && h("nav.trail", { "aria-label": "Breadcrumb" },
          trail.map(([label, href]) => h("span", h("a.name", { href }, label)))),
        row(h("h1.name", { tabindex: -1 }, title), mark),
        about && h("p.muted", about)),
      actions && row(actions)),
    content);
}

/**
 * @param {{ title?: string, about?: Child, actions?: Child }} head
 * @param {...Child} content
 */
export function card({ title, about, actions }, ...content) {
  return h("section.card", { key: title },
    title && h("div.card-head",
      h("div", h("h2", title), about && h("p.muted", about)),
      actions && row(actions)),
    content);
}

/**
 * @param {Link[]} links
 * @param {string} current the label of the page that is shown
 */
export function tabs(links, current) {
  return h("nav.tabs", { "aria-label": "Sections" }, links.map(([label, href]) =>
    h("a", { href, "aria-current": label === current && "page" }, label)));
}

/**
 * @param {IconName} name
 * @param {string} title
 * @param {Child} [text]
 * @param {Child} [action]
 */
export const empty = (name, title, text, action) =>
  h("div.empty", icon(name), h("strong", title), text && h("p", text), action);

/**
 * @param {Tone} tone
 * @param {...Child} content
 */
export const notice = (tone, ...content) =>
  h("div.notice", { class: tone, role: tone === "bad" ? "alert" : undefined },
    icon(tone), h("div.name", content));

/** @param {[string, Child][]} pairs */
export const facts = (pairs) => h("dl.facts",
  pairs.map(([term, value]) => h("div", h("dt.name", term), h("dd.name", value))));

/**
 * @param {number} share from 0 to 1
 * @param {string} label
 * @param {Tone} [tone] by default, it warns as the share approaches 1
 */
export function meter(share, label, tone) {
  const percent = Math.min(100, 100 * share);
  tone ??= share >= 0.95 ? "bad" : share >= 0.85 ? "warn" : "good";
  return h("div.meter",
    { class: tone, role: "progressbar", "aria-label": label, "aria-valuenow": Math.round(percent) },
    h("div", { style: { width: `${percent}%` } }));
}

/**
 * Text with its line breaks, in a box that scrolls.
 * @param {string} text
 * @param {string} label
 */
export const codeBlock = (text, label) =>
  h("pre.code", { tabindex: 0, role: "group", "aria-label": label }, text);

/**
 * A choice among a few options that are all visible.
 * @param {string} label
 * @param {[value: string, label: string, icon?: IconName][]} choices
 * @param {string} current
 * @param {(value: string) => void} choose
 */
export function segmented(label, choices, current, choose) {
  return h("div.segmented", { role: "group", "aria-label": label },
    choices.map(([value, text, name]) => h("button", {
      type: "button",
      title: name && text,
      "aria-label": text,
      "aria-pressed": String(value === current),
      onClick: () => choose(value),
    }, name ? icon(name) : text)));
}
