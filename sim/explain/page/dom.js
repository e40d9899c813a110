// @ts-check
// Builds elements. Text of the run is always added as text, never as markup.

/** @typedef {Node | string | null} Child */
/** @typedef {Record<string, string | number | boolean | null | (() => void)>} Attributes */

/**
 * Attributes that begin with "on" are listeners; false and null leave one out.
 * @template {Element} T
 * @param {T} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function furnish(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name.slice(2), value);
    else if (value !== false && value !== null)
      element.setAttribute(name, value === true ? "" : String(value));
  }
  element.append(...children.filter((child) => child !== null));
  return element;
}

/**
 * @param {string} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function el(tag, attributes = {}, ...children) {
  return furnish(document.createElement(tag), attributes, children);
}

/**
 * @param {string} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function svg(tag, attributes = {}, ...children) {
  return furnish(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/** @param {string} id */
function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * @param {string} id
 * @param {Child[]} children
 */
function fill(id, ...children) {
  byId(id).replaceChildren(...children.filter((child) => child !== null));
}

/**
 * Replaces the content unless it looks the same, so that the focus and a selection stay.
 * @param {Element} parent
 * @param {Child[]} children
 */
function update(parent, ...children) {
  const fresh = el("div", {}, ...children).childNodes;
  const old = parent.childNodes;
  if (fresh.length !== old.length || [...fresh].some((child, i) => !child.isEqualNode(old[i])))
    parent.replaceChildren(...fresh);
}

/**
 * @param {string[]} headings
 * @param {HTMLElement[]} rows
 */
function listTable(headings, rows) {
  const head = el("tr", {}, ...headings.map((text) => el("th", {scope: "col"}, text)));
  return el("table", {class: "list"}, el("thead", {}, head), el("tbody", {}, ...rows));
}
