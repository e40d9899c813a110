// Where the values of a JSON text are. JSON.parse() tells neither that, nor in every browser where
// a text is wrong.

/**
 * @typedef {object} Span a value
 * @property {number} start
 * @property {number} end
 * @property {string} [name] of a member of an object
 * @property {Span[]} children
 */

export class JsonSyntaxError extends Error {
  /**
   * @param {string} expected
   * @param {number} offset
   */
  constructor(expected, offset) {
    super(`This is not valid JSON: expected ${expected}.`);
    this.offset = offset;
  }
}

const SPACE = /[ \t\r\n]*/y;
const STRING = /"(?:[ !#-[\]-\uffff]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/**
 * @param {string} text
 * @throws {JsonSyntaxError}
 */
export function spansOf(text) {
  let at = 0;
  /** @param {RegExp} pattern */
  const take = (pattern) => {
    pattern.lastIndex = at;
    const found = pattern.exec(text)?.[0];
    at += found?.length ?? 0;
    return found;
  };
  /** @param {string} mark */
  const skip = (mark) => {
    take(SPACE);
    if (text[at] !== mark) return false;
    at++;
    return true;
  };
  /** @returns {Span} */
  const member = () => {
    take(SPACE);
    const name = take(STRING);
    if (!name) throw new JsonSyntaxError("a name in double quotes", at);
    if (!skip(":")) throw new JsonSyntaxError("a colon", at);
    return { ...value(), name: JSON.parse(name) };
  };
  /** @returns {Span} */
  const value = () => {
    take(SPACE);
    const start = at;
    const close = skip("{") ? "}" : skip("[") && "]";
    /** @type {Span[]} */
    const children = [];
    if (!close && !take(STRING) && !take(LITERAL)) throw new JsonSyntaxError("a value", at);
    while (close && !skip(close)) {
      const last = children.at(-1);
      if (last && !skip(",")) throw new JsonSyntaxError(`a comma or ${close}`, last.end);
      children.push(close === "}" ? member() : value());
    }
    return { start, end: at, children };
  };
  const whole = value();
  take(SPACE);
  if (at < text.length) throw new JsonSyntaxError("the end of the text", at);
  return whole;
}

/**
 * @param {Span | undefined} object
 * @param {string} name
 */
export const memberOf = (object, name) => object?.children.find((child) => child.name === name);
