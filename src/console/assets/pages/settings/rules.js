// A setting of a bucket that is a list of rules: lifecycle, CORS or events. A change rewrites only
// the elements that its form shows, so all else stays as it is.

import { request, unless } from "../../api/http.js";
import { putSetting, s3Url } from "../../api/s3.js";
import { parseXml, toTree } from "../../lib/xml.js";
import { confirmDialog, formDialog } from "../../ui/dialog.js";
import { body, button, card, iconButton, muted, row } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";

/** @import { Child } from "../../lib/dom.js" */
/** @import { Tree } from "../../lib/xml.js" */
/** @import { Values } from "../../ui/form.js" */

/**
 * @typedef {object} RuleSetting
 * @property {string} bucket
 * @property {string} name of the subresource
 * @property {string} root the name of its document
 * @property {boolean} [neverDeleted] it is emptied instead
 * @property {string} noun in the labels of buttons
 * @property {(rule: Element) => string} nameOf
 * @property {(rule: Element | undefined) => Values} read the values of the form
 * @property {(values: Values) => Child} fields
 * @property {(values: Values, rule: Element | undefined) => Tree} write
 */

/** Belongs to the lifecycle rules, but is not in their document. */
const KEPT_HEADER = "x-amz-transition-default-minimum-object-size";

/** @param {RuleSetting} setting */
async function fetchRules({ bucket, name }) {
  const response = await unless(request("GET", s3Url({ bucket }, { [name]: "" })), 404);
  const kept = response?.headers.get(KEPT_HEADER);
  return {
    rules: response ? [...parseXml(await response.text()).children] : [],
    headers: kept ? { [KEPT_HEADER]: kept } : undefined,
  };
}

/**
 * Reads the rules afresh, so that the changes of others are kept.
 * @param {RuleSetting} setting
 * @param {Element | undefined} before undefined adds a rule
 * @param {Tree | undefined} after undefined deletes the rule
 */
export async function replaceRule(setting, before, after) {
  const { rules, headers } = await fetchRules(setting);
  const index = before ? rules.findIndex((rule) => rule.isEqualNode(before)) : rules.length;
  if (index < 0) throw new Error("Someone has changed this rule meanwhile. Open it again.");
  const trees = rules.map(toTree);
  trees.splice(index, 1, ...(after ? [after] : []));
  const stays = trees.length > 0 || setting.neverDeleted;
  await putSetting({ bucket: setting.bucket }, setting.name,
    stays ? [setting.root, trees] : undefined, stays ? headers : undefined);
}

/**
 * The children of an element, with those of the given names replaced.
 * @param {Element | undefined} element
 * @param {Record<string, Tree[1][]>} contents by name; one element for each that is not undefined
 * @returns {Tree[]}
 */
export const withChildren = (element, contents) => [
  ...Object.entries(contents).flatMap(([name, all]) =>
    all.map((content) => /** @type {Tree} */ ([name, content]))),
  ...[...element?.children ?? []].filter(({ localName }) => !(localName in contents)).map(toTree),
];

/**
 * @param {RuleSetting} setting
 * @param {Element} [rule]
 */
function editRule(setting, rule) {
  const initial = setting.read(rule);
  formDialog({
    title: `${rule ? "Edit" : "Add"} ${setting.noun}`,
    wide: true,
    fields: setting.fields(initial),
    action: rule ? "Save" : "Add",
    done: rule ? "Rule saved." : "Rule added.",
    run(values) {
      // A field loses the line breaks of its value. That is no change by the user.
      for (const [name, value] of Object.entries(initial)) {
        if (values[name] === value.replace(/[\r\n]/g, "")) values[name] = value;
      }
      return replaceRule(setting, rule, setting.write(values, rule));
    },
  });
}

/**
 * @param {RuleSetting} setting
 * @param {object} view
 * @param {string} view.title
 * @param {string} view.about
 * @param {Child} view.none shown without rules
 * @param {boolean} view.editable
 * @param {boolean} [view.addable]
 * @param {import("../../ui/table.js").Column<Element>[]} view.columns
 * @param {(rule: Element) => Child} [view.action] a further button
 */
export function rulesCard(setting, view) {
  const { title, about, none, editable, addable = editable, columns, action } = view;
  /** @param {Element} rule */
  const actions = (rule) => {
    const name = `${setting.noun} ${setting.nameOf(rule)}`;
    return editable && row(
      action?.(rule),
      iconButton("edit", `Edit ${name}`, () => editRule(setting, rule)),
      iconButton("trash", `Delete ${name}`, () => confirmDialog({
        title: `Delete ${setting.noun}`,
        text: `Delete the ${setting.noun} "${setting.nameOf(rule)}"?`,
        done: "Rule deleted.",
        run: () => replaceRule(setting, rule, undefined),
      })));
  };
  const add = addable && button(`Add ${setting.noun}`, () => editRule(setting), { kind: "small" });
  return card({ title, about, actions: add }, load(() => fetchRules(setting), ({ rules }) => (
    rules.length === 0
      ? body(muted(none))
      : table(`Rules of ${title}`, rules, (rule) => rules.indexOf(rule),
        [...columns, ["Actions", actions, "actions"]]))));
}
