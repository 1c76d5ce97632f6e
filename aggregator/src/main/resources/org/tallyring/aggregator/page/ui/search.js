// The key search, which filters the whole page.

import { link, navigate } from "../state/url-state.js";
import { byId } from "./dom.js";

/** Each search scans every key, so it waits for a pause in typing. */
const DEBOUNCE_MILLIS = 350;

const input = byId("search");
let timer;

/** Whether the current history entry was made by this search, which further typing then replaces. */
let isRefining = false;

function search() {
  clearTimeout(timer);
  timer = undefined;
  const replace = isRefining;
  isRefining = true;
  navigate(link({ contains: input.value }), { replace });
}

input.addEventListener("input", () => {
  clearTimeout(timer);
  timer = setTimeout(search, DEBOUNCE_MILLIS);
});
input.addEventListener("blur", () => { isRefining = false; });
addEventListener("popstate", () => { isRefining = false; });
input.form.addEventListener("submit", (event) => {
  event.preventDefault();
  search();
});

export function renderSearch({ state }) {
  if (timer === undefined) {
    input.value = state.contains ?? "";
  }
}
