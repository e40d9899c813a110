// Forms and their fields. Fields keep their own values, which are read when the form is sent.

import { Component, component, h } from "../lib/dom.js";
import { messageOf } from "../lib/format.js";
import { notice } from "./elements.js";
import { icon } from "./icons.js";

/** @import { Attributes, Child } from "../lib/dom.js" */

/** @typedef {Record<string, string>} Values by field name; unchecked boxes are missing */
/** @typedef {Attributes & { hint?: string, value?: string | number }} FieldOptions */

/**
 * @typedef {object} FormProps
 * @property {Child} fields
 * @property {string} action the label of the button that sends the form
 * @property {(values: Values) => unknown} run what it throws is shown in the form
 * @property {boolean} [danger]
 * @property {Child} [buttons] further buttons
 */

/** @extends {Component<FormProps, { busy?: boolean, error?: string }>} */
class Form extends Component {
  /** @param {SubmitEvent} event */
  async submit(event) {
    event.preventDefault();
    if (this.state.busy) return;
    const data = new FormData(/** @type {HTMLFormElement} */ (event.target));
    this.setState({ busy: true, error: undefined });
    try {
      await this.props.run(/** @type {Values} */ (Object.fromEntries(data)));
    } catch (error) {
      this.setState({ error: messageOf(error) });
    }
    this.setState({ busy: false });
  }

  render() {
    const { fields, action, danger, buttons } = this.props;
    const { busy, error } = this.state;
    return h("form.form", { onSubmit: (/** @type {SubmitEvent} */ event) => this.submit(event) },
      h("div.stack", { key: "fields" }, fields),
      error && notice("bad", error),
      h("div.form-buttons", { key: "buttons" }, buttons, h("button.button", {
        type: "submit",
        class: danger ? "destructive" : "primary",
        "aria-disabled": busy && "true", // unlike "disabled", this keeps the focus
        "aria-busy": busy && "true",
      }, action)));
  }
}

/** @param {FormProps} props */
export const form = (props) => component(Form, props);

const VERBATIM = { autocomplete: "off", autocapitalize: "off", spellCheck: "false" };

/**
 * @param {string} label
 * @param {Child} control
 * @param {string} [hint]
 */
const labeled = (label, control, hint) =>
  h("label.field", h("span", label), control, hint && h("small", hint));

/**
 * @param {string} label
 * @param {string} name
 * @param {FieldOptions} [options] a hint, the initial value, and attributes of the input
 */
export const field = (label, name, { hint, value, ...attributes } = {}) =>
  labeled(label, h("input", { name, ...VERBATIM, defaultValue: value, ...attributes }), hint);

/**
 * @param {string} label
 * @param {string} name
 * @param {FieldOptions} [options]
 */
export const numberField = (label, name, options) =>
  field(label, name, { type: "number", min: 1, ...options });

/**
 * The initial value is the element's text: Preact would remove a defaultValue when it redraws.
 * @param {string} label
 * @param {string} name
 * @param {FieldOptions} [options]
 */
export const textArea = (label, name, { hint, value, ...attributes } = {}) =>
  labeled(label, h("textarea", { name, rows: 14, ...VERBATIM, ...attributes }, value), hint);

/**
 * @param {string} label
 * @param {string} name
 * @param {(string | [value: string | number, label: string])[]} choices
 * @param {FieldOptions} [options]
 */
export function select(label, name, choices, { hint, value, ...attributes } = {}) {
  return labeled(label, h("select", { name, ...attributes }, choices.map((choice) => {
    const [id, text] = typeof choice === "string" ? [choice, choice] : choice;
    return h("option", { key: id, value: String(id), defaultSelected: id === value }, text);
  })), hint);
}

/**
 * @param {string} label
 * @param {string} name
 * @param {string} [hint]
 * @param {boolean} [checked] at first
 */
export const checkbox = (label, name, hint, checked = false) => h("label.check",
  h("input", { type: "checkbox", name, defaultChecked: checked }),
  h("span.name", label, hint && h("small", hint)));

/**
 * @param {string} label
 * @param {...Child} fields
 */
export const fieldGroup = (label, ...fields) => h("fieldset", h("legend", label), fields);

/**
 * A box that narrows a list while the user types.
 * @param {string} label
 * @param {(text: string) => void} changed
 */
export function searchBox(label, changed) {
  return h("label.search", icon("search"), h("input", {
    type: "search",
    placeholder: label,
    "aria-label": label,
    ...VERBATIM,
    onInput: (/** @type {{ target: HTMLInputElement }} */ event) => changed(event.target.value),
  }));
}
