// Lets an admin delete the key of the page, after a confirmation.

import { namespacePath, request, url } from "../api/http.js";
import { CACHE_MILLIS } from "../api/query.js";
import { isAdmin } from "../api/session.js";
import { userText } from "../ui/cells.js";
import { byId, element } from "../ui/dom.js";
import { pause } from "../ui/polling.js";

function confirmDeletion({ namespace, state }) {
  const error = element("p", { role: "alert", class: "error" });
  const cancel = element("button", { type: "button", autofocus: true }, "Cancel");
  const confirm = element("button", { type: "button", class: "danger" }, "Delete permanently");
  const dialog = element("dialog", { "aria-labelledby": "delete-title" },
    element("h2", { id: "delete-title" }, "Delete this key?"),
    element("p", {}, element("strong", { class: "clamped" }, userText(state.key))),
    element("p", {}, `This removes its counts from every metric, period and total in the namespace ${namespace.name}. It cannot be undone.`),
    error,
    element("div", { class: "controls" }, cancel, confirm));
  cancel.addEventListener("click", () => dialog.close());
  confirm.addEventListener("click", async () => {
    confirm.disabled = true;
    try {
      await request(url(namespacePath(namespace.name, "keys"), { key: state.key }), { method: "DELETE" });
      await pause(CACHE_MILLIS);
      location.replace(byId("back").href);
    } catch (failure) {
      error.textContent = failure.message;
      confirm.disabled = false;
    }
  });
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}

export function renderDeleteButton(view) {
  const button = element("button", { type: "button" }, "Delete key");
  button.addEventListener("click", () => confirmDeletion(view));
  byId("key-actions").replaceChildren(...(isAdmin(view.session, view.namespace.name) && !view.isEmpty ? [button] : []));
}
