// Routes live in the URL's fragment: #/SEGMENT/SEGMENT?QUERY.

/** @typedef {Record<string, string | string[] | number | boolean | undefined>} Query */
/** @typedef {{ path: string[], query: URLSearchParams }} Route */

/**
 * Formats parameters with their leading "?". Undefined ones are left out, and lists are repeated.
 * @param {Query} query
 */
export function queryString(query) {
  const pairs = Object.entries(query).flatMap(([name, values]) => [values ?? []].flat()
    .map((value) => (value === "" ? name : `${name}=${encodeURIComponent(value)}`)));
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

/**
 * @param {(string | number)[]} path
 * @param {Query} [query]
 */
export function href(path, query = {}) {
  return `#/${path.map(encodeURIComponent).join("/")}${queryString(query)}`;
}

/** @param {string} target the result of href() */
export function navigate(target) {
  location.hash = target;
}

/**
 * Keeps a value in the current entry of the browser's history, where Back and Reload find it.
 * @param {string} name
 * @param {unknown} value
 */
export function remember(name, value) {
  history.replaceState({ ...history.state, [name]: value }, "");
}

/**
 * @template T
 * @param {string} name
 * @param {T} fallback
 * @returns {T}
 */
export const remembered = (name, fallback) => history.state?.[name] ?? fallback;

/** @returns {Route} */
export function currentRoute() {
  const [path, ...query] = location.hash.slice(1).split("?");
  return {
    path: path.split("/").filter(Boolean).map(decodeSegment),
    query: new URLSearchParams(query.join("?")),
  };
}

/** @param {string} segment */
function decodeSegment(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment; // mistyped: the page reports that there is no such thing
  }
}
