// Shows, inside the form of a lifecycle rule, what the server would delete by it.

import { get } from "../../api/http.js";
import { Component, component, h } from "../../lib/dom.js";
import { bytes, count, list, messageOf, plural } from "../../lib/format.js";
import { notice } from "../../ui/elements.js";

/** @import { Query } from "../../lib/router.js" */
/** @import { Values } from "../../ui/form.js" */

const PAUSE_MS = 300;
const COUNTS = /** @type {const} */ (
  ["examined", "objects", "object_bytes", "versions", "version_bytes", "later"]);
/** These fields of the form are named like the parameters. */
const PARAMETERS = ["prefix", "larger_than", "smaller_than", "days", "date", "noncurrent_days"];

/** @typedef {Record<COUNTS[number], number> & { versioned: boolean, next?: string }} Preview */

/**
 * The tags of a rule's filter.
 * @param {Values} values of its form
 */
export const tagsIn = (values) => Object.keys(values)
  .filter((name) => /^tag\d/.test(name) && values[name])
  .map((name) => [values[name], values[name.replace("tag", "value")]]);

/**
 * @param {Values} values
 * @returns {Query | undefined} undefined if the rule deletes no objects or versions
 */
function queryOf(values) {
  if (!values.days && !values.date && !values.noncurrent_days) return undefined;
  return {
    ...Object.fromEntries(PARAMETERS.map((name) => [name, values[name] || undefined])),
    keep: (values.noncurrent_days && values.keep) || undefined,
    tags: String(new URLSearchParams(tagsIn(values))) || undefined,
  };
}

/** @param {Preview} found */
function summary(found) {
  const { objects, versions, later, examined, next } = found;
  const due = list([
    objects > 0 ? `${plural(objects, "object")} (${bytes(found.object_bytes)})` : "",
    versions > 0 ? `${plural(versions, "older version")} (${bytes(found.version_bytes)})` : "",
  ].filter(Boolean));
  if (next !== undefined) {
    return notice("info",
      `Counting: ${due || "nothing"} to delete among ${count(examined)} so far.`);
  }
  return notice(due ? "warn" : "info",
    h("strong", `This rule would delete ${due || "nothing"} now.`),
    later > 0 && ` ${count(later)} more will follow when they are due.`,
    objects > 0 && (found.versioned
      ? " Objects get a delete marker."
      : " Versioning is not enabled, so this cannot be undone."));
}

/** @extends {Component<{ bucket: string }, { found?: Preview, error?: string, idle?: boolean }>} */
class RulePreview extends Component {
  /** Counts changes of the rule, so that the count for an earlier one ends. */
  generation = 0;
  timer = 0;
  /** @type {string | undefined} */
  counted = "";

  componentDidMount() {
    const form = /** @type {HTMLFormElement} */ (this.base?.closest("form"));
    form.addEventListener("input", () => this.update(form));
    this.update(form);
  }

  componentWillUnmount() {
    this.generation++;
    clearTimeout(this.timer);
  }

  /** @param {HTMLFormElement} form */
  update(form) {
    const query = queryOf(/** @type {Values} */ (Object.fromEntries(new FormData(form))));
    if (JSON.stringify(query) === this.counted) return;
    this.counted = JSON.stringify(query);
    const generation = ++this.generation;
    clearTimeout(this.timer);
    this.setState({ found: undefined, error: undefined, idle: !query });
    if (!query) return;
    this.timer = setTimeout(() => this.count(query, generation).catch((error) => {
      if (generation === this.generation) this.setState({ error: messageOf(error) });
    }), PAUSE_MS);
  }

  /**
   * @param {Query} query
   * @param {number} generation
   */
  async count(query, generation) {
    /** @type {Preview | undefined} */
    let found;
    do {
      /** @type {Preview} */
      const page = await get("/v1/lifecycle/preview",
        { bucket: this.props.bucket, ...query, after: found?.next });
      if (generation !== this.generation) return;
      for (const name of COUNTS) page[name] += found?.[name] ?? 0;
      found = page;
      this.setState({ found });
    } while (found.next !== undefined);
  }

  render() {
    const { found, error, idle = true } = this.state;
    let content = found ? summary(found) : notice("info", "Counting…");
    if (idle) content = notice("info", "Enter days or a date to see what the rule would delete.");
    if (error) content = notice("warn", `The objects could not be counted. ${error}`);
    return h("div", { role: "status", "aria-busy": String(found?.next !== undefined) }, content);
  }
}

/** @param {string} bucket */
export const rulePreview = (bucket) => component(RulePreview, { bucket });
