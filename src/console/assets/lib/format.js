// Numbers, sizes and times as text.

export const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

const whole = new Intl.NumberFormat("en");
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const conjunction = new Intl.ListFormat("en-GB");
const dateAndTime = new Intl.DateTimeFormat("en", {
  dateStyle: "medium", timeStyle: "short", hourCycle: "h23",
});
const withSeconds = new Intl.DateTimeFormat("en", {
  dateStyle: "medium", timeStyle: "medium", hourCycle: "h23",
});
const timeOfDay = new Intl.DateTimeFormat("en", { timeStyle: "medium", hourCycle: "h23" });

/** @param {number} value */
export const count = (value) => whole.format(value);

/** @param {number} value */
export const compact = (value) => short.format(value);

/** @param {number} value */
export function bytes(value) {
  let unit = 0;
  for (; value >= 1024 && unit < BYTE_UNITS.length - 1; unit++) value /= 1024;
  return `${Number(value.toFixed(unit === 0 || value >= 100 ? 0 : 1))} ${BYTE_UNITS[unit]}`;
}

/**
 * @param {number} value
 * @param {string} one
 * @param {string} [many]
 */
export const plural = (value, one, many = `${one}s`) =>
  `${count(value)} ${value === 1 ? one : many}`;

/** @param {(string | number)[]} items "1, 2 and 3" */
export const list = (items) => conjunction.format(items.map(String));

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 90) return `${Math.round(seconds)} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds <= 72 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

/** @param {number} value */
export const milliseconds = (value) => `${Number(value.toPrecision(3))} ms`;

/** @param {string | number | null | undefined} time */
export function date(time) {
  const parsed = new Date(time ?? NaN);
  return Number.isNaN(parsed.getTime()) ? "–" : dateAndTime.format(parsed);
}

/** @param {string | number} time */
export const moment = (time) => withSeconds.format(new Date(time));

/** @param {string | number} time */
export const clock = (time) => timeOfDay.format(new Date(time));

/** @param {string} text */
export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * Indents JSON that is on one line, unless parsing would change it, as it does long numbers.
 * @param {string} text valid JSON
 */
export function indented(text) {
  const parsed = JSON.parse(text);
  const dense = text.replace(/("(?:[^"\\]|\\.)*")|\s/g, "$1");
  const keep = text.trim().includes("\n") || dense !== JSON.stringify(parsed);
  return keep ? text : JSON.stringify(parsed, null, 2);
}

/** Characters that reorder or hide text, or that cannot be seen. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;
/** Line breaks and tabs, and the joiners and selectors that emoji and some scripts need. */
const HARMLESS = /[\t\n]|\r(?=\n)|(?<=[^\p{ASCII}\p{Cf}])(?:\u200c|\u200d|\ufe0e|\ufe0f)/uy;

/**
 * Spells out what would mislead a reader: with U+202E, "gpj.exe" looks like "exe.jpg".
 * @param {string} text
 */
export const visible = (text) => text.replace(INVISIBLE, (character, index) => {
  HARMLESS.lastIndex = index;
  if (HARMLESS.test(text)) return character;
  const code = character.codePointAt(0) ?? 0;
  return `<U+${code.toString(16).toUpperCase().padStart(4, "0")}>`;
});

/** @param {unknown} error */
export const messageOf = (error) =>
  capitalize(error instanceof Error ? error.message : String(error));

/**
 * As the value of a datetime-local input.
 * @param {string | number} time
 */
export function localTime(time) {
  const parsed = new Date(time);
  return new Date(parsed.getTime() - parsed.getTimezoneOffset() * 60000).toISOString().slice(0, 19);
}
