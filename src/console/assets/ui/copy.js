// A value that the user needs elsewhere, with a button that copies it.

import { Component, component, h } from "../lib/dom.js";
import { button } from "./elements.js";

/** For browsers that cannot fit the box to its content. */
const COLUMNS = 60;

/** @extends {Component<{ label: string, text: string }, { copied?: boolean }>} */
class CopyField extends Component {
  copy() {
    this.base?.querySelector("textarea")?.select();
    // navigator.clipboard does not exist on plain HTTP.
    this.setState({ copied: document.execCommand("copy") });
  }

  render() {
    const { label, text } = this.props;
    const { copied } = this.state;
    return h("div.copy",
      h("label.field", h("span", label), h("textarea", {
        readOnly: true, value: text, rows: Math.ceil(text.length / COLUMNS),
      })),
      button(copied ? "Copied" : "Copy", () => this.copy(), {
        icon: copied ? "good" : "copy", about: label,
      }));
  }
}

/**
 * @param {string} label
 * @param {string} text
 */
export const copyField = (label, text) => component(CopyField, { label, text });
