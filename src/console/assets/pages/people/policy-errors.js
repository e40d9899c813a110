// Finds the line of a policy that the server has refused.

import { ApiError } from "../../api/http.js";
import { messageOf } from "../../lib/format.js";
import { JsonSyntaxError, memberOf, spansOf } from "../../lib/json-source.js";

/** @import { Span } from "../../lib/json-source.js" */

/**
 * A policy's statements, which may be a list or a single one.
 * @param {string} text
 * @param {Span} policy
 */
export function statementsOf(text, policy) {
  const given = memberOf(policy, "Statement");
  if (!given) return [];
  return text[given.start] === "[" ? given.children : [given];
}

/**
 * @param {Span} span
 * @returns {Span[]}
 */
const descendants = (span) => span.children.flatMap((child) => [child, ...descendants(child)]);

/**
 * The server's messages are those of S3. They name the statement, and often a value or a field.
 * @param {string} text
 * @param {string} message
 * @returns {number | undefined} an offset in the text
 */
function locate(text, message) {
  const policy = spansOf(text);
  const number = /\bstatement (\d+)/i.exec(message)?.[1];
  const statement = number ? statementsOf(text, policy)[Number(number) - 1] : undefined;
  const spans = descendants(statement ?? policy).filter(({ name }) => name !== "Statement");
  /** @param {(span: Span) => string | undefined} wordOf */
  const longestNamed = (wordOf) => spans
    .map((span) => ({ span, word: wordOf(span)?.toLowerCase() ?? "" }))
    .filter(({ word }) => word.length > 2 && message.toLowerCase().includes(word))
    .sort((a, b) => b.word.length - a.word.length)[0]?.span;
  const value = longestNamed(({ start, end }) =>
    (text[start] === '"' ? JSON.parse(text.slice(start, end)) : undefined));
  return (value ?? longestNamed(({ name }) => name) ?? statement)?.start;
}

/**
 * If the server refuses the policy in the open dialog, the error names the line, which is selected.
 * @template T
 * @param {Promise<T>} saving
 */
export async function withPolicyLine(saving) {
  try {
    return await saving;
  } catch (error) {
    const field = document.querySelector("dialog[open] textarea.policy");
    const refused = error instanceof ApiError
      && (error.code === "MalformedPolicy" || error.message.includes("policy is not valid"));
    if (!refused || !(field instanceof HTMLTextAreaElement)) throw error;
    const text = field.value;
    /** @type {Error} */
    let cause = error;
    let offset;
    try {
      offset = locate(text, error.message);
    } catch (syntax) {
      if (syntax instanceof JsonSyntaxError) [cause, offset] = [syntax, syntax.offset];
    }
    if (offset === undefined) throw error;
    const before = text.slice(0, offset).split("\n");
    field.setSelectionRange(offset - before[before.length - 1].length,
      `${text}\n`.indexOf("\n", offset));
    field.focus();
    throw new Error(`Line ${before.length}: ${messageOf(cause)}`, { cause: error });
  }
}
