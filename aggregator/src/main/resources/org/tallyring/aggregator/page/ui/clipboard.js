// Copies commands to the clipboard.

import { Component, h as element } from "../preact.js";

const FEEDBACK_MILLIS = 1200;

/** Copies the property `text`, and confirms it in place of its children. */
export class CopyButton extends Component {
  async #copy() {
    try {
      await navigator.clipboard.writeText(this.props.text);
      this.setState({ isCopied: true });
      setTimeout(() => this.setState({ isCopied: false }), FEEDBACK_MILLIS);
    } catch {
      // The clipboard needs HTTPS or localhost.
      prompt("Copy this command", this.props.text);
    }
  }

  render({ children }, { isCopied }) {
    return element("button", { onClick: () => this.#copy() }, isCopied ? "Copied" : children);
  }
}
