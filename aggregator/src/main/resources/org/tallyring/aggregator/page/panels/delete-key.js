// Lets an admin delete the key of the page, after a confirmation.

import { namespacePath, request, url } from "../api/http.js";
import { CACHE_MILLIS } from "../api/query.js";
import { isAdmin } from "../api/session.js";
import { h as element } from "../preact.js";
import { userText } from "../ui/cells.js";
import { ConfirmButton } from "../ui/confirm-button.js";
import { pause } from "../ui/polling.js";

/** @param nextUrl the page to show after the deletion */
export function deleteButton({ namespace, state: { key }, session }, nextUrl) {
  async function action() {
    await request(url(namespacePath(namespace.name, "keys"), { key }), { method: "DELETE" });
    await pause(CACHE_MILLIS);
    location.replace(nextUrl);
  }
  return isAdmin(session, namespace.name)
    && element(ConfirmButton, { key, text: "Delete key", question: "Delete this key?", confirmation: "Delete permanently", action },
      element("p", {}, element("strong", { class: "clamped" }, userText(key))),
      element("p", {}, `This removes its counts from every metric, period and total in the namespace ${namespace.name}. It cannot be undone.`));
}
