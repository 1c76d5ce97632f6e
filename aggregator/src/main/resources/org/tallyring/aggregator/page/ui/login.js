// The sign-in form, which replaces a page's content.

import { signIn } from "../api/session.js";
import { Component, h as element } from "../preact.js";

/** Asks for a token, and reloads the page once the server accepts one. */
export class Login extends Component {
  componentDidMount() {
    this.base.querySelector("input").focus();
  }

  async #submit(event) {
    event.preventDefault();
    const { token } = event.target.elements;
    try {
      await signIn(token.value.trim());
      location.reload();
    } catch (failure) {
      this.setState({ error: failure.status === 401 ? "The token is invalid or has expired." : failure.message });
      token.select();
    }
  }

  render() {
    return element("main", {}, element("section", { id: "login", class: "card" },
      element("h1", {}, "Authentication required"),
      element("p", {}, "An operator can create a token with ", element("code", {}, "tally token create"), "."),
      element("form", { class: "fields", onSubmit: (event) => this.#submit(event) },
        element("label", { class: "wide" }, "Token",
          element("input", { type: "password", name: "token", required: true, autocomplete: "current-password" })),
        element("button", { class: "primary" }, "Sign in")),
      element("p", { role: "alert", class: "error" }, this.state.error)));
  }
}
