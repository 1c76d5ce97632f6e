// The key search, which filters the whole page.

import { h as element } from "../preact.js";
import { link, navigate } from "../state/url-state.js";
import { follows, markEntered } from "./controls.js";

/** Each search scans every key, so it waits for a pause in typing. */
const DEBOUNCE_MILLIS = 350;

let timer;

/** Whether the current history entry was made by this search, which further typing then replaces. */
let isRefining = false;

function search(input) {
  clearTimeout(timer);
  // The user may have left the namespace during the pause.
  if (input.isConnected) {
    const replace = isRefining;
    isRefining = true;
    const text = input.value.trim().normalize("NFC");
    markEntered(input, text);
    navigate(link({ search: text }), { replace });
  }
}

function onInput({ target }) {
  clearTimeout(timer);
  timer = setTimeout(search, DEBOUNCE_MILLIS, target);
}

function onSubmit(event) {
  event.preventDefault();
  search(event.target.elements.search);
}

addEventListener("popstate", () => { isRefining = false; });

export const searchForm = ({ state }) => element("form", { role: "search", onSubmit }, element("input", {
  id: "search", type: "search", "aria-label": "Search keys", placeholder: "Search keys", autocomplete: "off",
  ref: follows(state.search ?? ""), onInput, onBlur: () => { isRefining = false; },
}));
