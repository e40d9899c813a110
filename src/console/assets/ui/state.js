import { Component, component, h } from "../lib/dom.js";

/** @import { Child } from "../lib/dom.js" */

/**
 * @template {object} S
 * @typedef {(state: S, update: (change: Partial<S>) => void) => Child} View
 */

/**
 * @template {object} S
 * @extends {Component<{ initial: S, view: View<S> }, S>}
 */
class Stateful extends Component {
  state = { ...this.props.initial };

  render() {
    return h("div.load", this.props.view(this.state, (change) => this.setState(change)));
  }
}

/**
 * Gives a part of a page its own state, such as a filter's text. A new key resets it.
 * @template {object} S
 * @param {S} initial
 * @param {View<S>} view
 * @param {string} [key]
 */
export const withState = (initial, view, key) => component(Stateful, { initial, view }, key);
