// A button whose irreversible action needs a confirmation.

import { Component, h as element } from "../preact.js";

/**
 * @import { Child } from "../preact.js"
 * @typedef {{ text: string, label?: string, question: string, children?: Child, confirmation: string,
 *   action: () => Promise<void> }} Props
 * @typedef {{ isOpen?: boolean, isPending?: boolean, error?: string }} State
 */

/** @extends {Component<Props, State>} */
export class ConfirmButton extends Component {
  /** @type {HTMLDialogElement | null} */
  #dialog = null;

  /** @param {HTMLDialogElement | null} dialog */
  #attach = (dialog) => {
    this.#dialog = dialog;
    dialog?.showModal();
  };

  /** @param {MouseEvent} click */
  #confirm = async (click) => {
    // The dialog may have opened under the second click of a double click.
    if (click.detail > 1) {
      return;
    }
    this.setState({ isPending: true, error: "" });
    try {
      await this.props.action();
      this.setState({ isOpen: false, isPending: false });
    } catch (failure) {
      this.setState({ isPending: false, error: /** @type {Error} */ (failure).message });
    }
  };

  /** A request that was sent cannot be cancelled, and browsers let Escape close any dialog. */
  #onClose = () => {
    if (this.state.isPending) {
      this.#dialog?.showModal();
    } else {
      this.setState({ isOpen: false });
    }
  };

  #open = () => {
    this.setState({ isOpen: true, error: "" });
  };

  render() {
    const { text, label, question, children, confirmation } = this.props;
    const { isOpen, isPending: disabled, error } = this.state;
    const buttons = [
      element("button", { autofocus: true, disabled, onClick: () => this.#dialog?.close() }, "Cancel"),
      element("button", { class: "danger", disabled, onClick: this.#confirm }, confirmation),
    ];
    return [
      element("button", { "aria-label": label, onClick: this.#open }, text),
      isOpen &&
        element(
          "dialog",
          { "aria-label": question, ref: this.#attach, onClose: this.#onClose },
          element("h2", {}, question),
          children,
          element("p", { role: "alert", class: "error" }, error),
          element("div", { class: "controls" }, buttons),
        ),
    ];
  }
}
