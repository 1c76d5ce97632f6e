// The sign-in dialog.

import { signIn } from "../api/session.js";
import { element } from "./dom.js";

/** Asks for a token, and reloads the page once the server accepts one. */
export function showLogin() {
  if (document.querySelector("#login[open]")) {
    return;
  }
  const token = element("input", { type: "password", name: "token", required: true, autocomplete: "current-password" });
  const error = element("p", { role: "alert", class: "error" });
  const form = element("form", { class: "fields" },
    element("label", { class: "wide" }, "Token", token),
    element("button", { class: "primary" }, "Sign in"));
  const dialog = element("dialog", { id: "login", "aria-labelledby": "login-title" },
    element("h2", { id: "login-title" }, "Authentication required"),
    element("p", {}, "An operator can create a token with ", element("code", {}, "tally token create"), "."),
    form,
    error);
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    try {
      await signIn(token.value.trim());
      location.reload();
    } catch (failure) {
      error.textContent = failure.status === 401 ? "The token is invalid or has expired." : failure.message;
      token.select();
    }
  });
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}
