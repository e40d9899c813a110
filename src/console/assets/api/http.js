// Requests to the API port. The session's cookie authenticates them.

import { queryString } from "../lib/router.js";
import { Topic } from "../lib/topic.js";
import { parseXml, textOf } from "../lib/xml.js";

/** @import { Query } from "../lib/router.js" */

/**
 * @typedef {object} Options
 * @property {Query} [query]
 * @property {Record<string, string>} [headers]
 * @property {BodyInit} [body]
 * @property {unknown} [json] sent as the body
 * @property {number[]} [accept] statuses that are answers, not errors
 */

export const UNREACHABLE = "The node does not answer. Check that it runs and can be reached.";
/** S3's own text for this names no cause. */
const UNAVAILABLE = "The cluster cannot serve this now. Try again, or check if nodes are down.";
/** The elements in which S3's errors explain their message. */
const DETAILS = ["Detail", "Reason", "ArgumentName", "ArgumentValue"];

/** The server has answered 401. */
export const unauthorized = new Topic();

/** Headers for every request. The server refuses changes without the session's token. */
export const commonHeaders = { "X-Drumlin-Csrf": "none" };

export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no answer
   * @param {string} code
   * @param {string} message
   */
  constructor(status, code, message) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/**
 * Turns a refusal, in the API's JSON or S3's XML, into an error.
 * @param {number} status
 * @param {string} body
 */
export function refusal(status, body) {
  if (status === 401) unauthorized.publish();
  const fallback = status === 403 ? "Access denied." : `The request failed with status ${status}.`;
  try {
    if (body.includes("<Error>") && body.startsWith("<")) {
      const error = parseXml(body);
      const code = textOf(error, "Code");
      const message = code === "ServiceUnavailable" ? UNAVAILABLE : textOf(error, "Message");
      const details = DETAILS.map((name) => textOf(error, name)).filter(Boolean).join(": ");
      return new ApiError(status, code, (message || fallback) + (details && ` (${details})`));
    }
    const { error, message } = JSON.parse(body);
    return new ApiError(status, error, message || fallback);
  } catch {
    return new ApiError(status, "", fallback); // HEAD, or a proxy's own page
  }
}

/**
 * A tag for template strings, which percent-encodes the values: path`/v1/users/${name}`.
 * @param {TemplateStringsArray} parts
 * @param {...(string | number)} values
 */
export const path = (parts, ...values) => String.raw({ raw: parts }, ...values.map(segment));

/** @param {string | number} name */
function segment(name) {
  // Browsers resolve these even when encoded, so the request would reach another resource.
  if (name === "." || name === "..") {
    throw new Error(`A browser cannot address the name "${name}". Use another client for it.`);
  }
  return encodeURIComponent(name);
}

/**
 * Encodes a key for a URL's path. Slashes stay, unless a browser would then change the path.
 * @param {string} key
 */
export function encodeKey(key) {
  const parts = key.split("/");
  const fragile = parts.some((part) => part === "." || part === "..");
  return fragile ? segment(key) : parts.map(segment).join("/");
}

/**
 * @param {string} method
 * @param {string} target
 * @param {Options} [options]
 */
export async function request(method, target, { query = {}, headers, body, json, accept } = {}) {
  const type = json === undefined ? undefined : { "Content-Type": "application/json" };
  const response = await fetch(target + queryString(query), {
    method,
    headers: { ...commonHeaders, ...type, ...headers },
    body: json === undefined ? body : JSON.stringify(json),
    cache: "no-store",
  }).catch(() => {
    throw new ApiError(0, "", UNREACHABLE);
  });
  if (response.ok || accept?.includes(response.status)) return response;
  throw refusal(response.status, await response.text());
}

/**
 * @param {string} target
 * @param {Query} [query]
 */
export const get = async (target, query) => (await request("GET", target, { query })).json();

/**
 * @param {string} target
 * @param {Options} [options]
 */
export const post = async (target, options) => (await request("POST", target, options)).json();

/**
 * Resolves to undefined if the request is refused with one of these statuses.
 * @template T
 * @param {Promise<T>} pending
 * @param {...number} statuses
 */
export async function unless(pending, ...statuses) {
  try {
    return await pending;
  } catch (error) {
    if (error instanceof ApiError && statuses.includes(error.status)) return undefined;
    throw error;
  }
}
