// Reads and writes the XML documents of S3. They never become part of the page.

/** @typedef {[name: string, content: string | number | Tree[] | undefined]} Tree */

/** The only control characters that XML 1.0 allows. S3 sends others too, as in an error's key. */
const WHITE_SPACE = [9, 10, 13];

/** @param {string} source */
export function parseXml(source) {
  const valid = source.replace(/&#(\d+);/g,
    (reference, code) => (code < 32 && !WHITE_SPACE.includes(Number(code)) ? "\uFFFD" : reference));
  const parsed = new DOMParser().parseFromString(valid, "application/xml");
  if (parsed.querySelector("parsererror")) throw new Error("The server sent invalid XML.");
  return parsed.documentElement;
}

/**
 * @param {Element | undefined} parent
 * @param {string} name
 */
export const findAll = (parent, name) => [...(parent?.getElementsByTagName(name) ?? [])];

/**
 * The text of the first descendant with this name, or "".
 * @param {Element | undefined} parent
 * @param {string} name
 */
export const textOf = (parent, name) => parent?.getElementsByTagName(name)[0]?.textContent ?? "";

/**
 * @param {Element} element
 * @returns {Tree}
 */
export function toTree(element) {
  const children = [...element.children];
  return [element.localName, children.length > 0 ? children.map(toTree) : element.textContent];
}

/**
 * Elements whose content is undefined are left out.
 * @param {Tree} tree
 * @returns {string}
 */
export function writeXml([name, content]) {
  if (content === undefined) return "";
  const inner = Array.isArray(content)
    ? content.map(writeXml).join("")
    : String(content).replace(/[<>&\r\n\t]/g, (character) => `&#${character.charCodeAt(0)};`);
  return `<${name}>${inner}</${name}>`;
}
