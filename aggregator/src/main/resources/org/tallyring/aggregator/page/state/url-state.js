// Keeps the state of a page in its URL, so that links can be shared and Back works.

import { PREFIX, prefixedUrl } from "../api/http.js";

/** The path of this page without a proxy's prefix, such as `/key`. */
export const PAGE = location.pathname.slice(PREFIX.length);

const listeners = [];

/** Each arrow key in a closed select changes it. A run of them makes one history entry. */
let arrowKeys;

addEventListener("keydown", ({ target }) => { arrowKeys = target instanceof HTMLSelectElement ? arrowKeys ?? {} : undefined; });
["focusout", "pointerdown", "popstate"].forEach((type) => addEventListener(type, () => { arrowKeys = undefined; }));

/** The URL's parameters. `where` is a list, since it can repeat. `contains` is another name for `search`. */
export function readState() {
  const parameters = new URLSearchParams(location.search);
  const { contains, search = contains, ...others } = Object.fromEntries(parameters);
  return { ...others, search, where: parameters.getAll("where").filter(Boolean) };
}

/** A link to the current state with some changes. An empty value removes a parameter. Paging restarts. */
export const link = (changes, path = PAGE) => prefixedUrl(path, { ...readState(), page: "", ...changes });

export function navigate(target, { replace = false } = {}) {
  if (target !== location.pathname + location.search) {
    history[replace || arrowKeys?.hasEntry ? "replaceState" : "pushState"](null, "", target);
    arrowKeys &&= { hasEntry: true };
    listeners.forEach((listener) => listener());
  }
}

/** Calls a listener whenever the state changes. Links to the same page then do not reload it. */
export function onStateChange(listener) {
  listeners.push(listener);
  addEventListener("popstate", listener);
}

document.addEventListener("click", (event) => {
  const anchor = event.target.closest("a[href^='/']");
  const opensElsewhere = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
  if (anchor?.pathname === location.pathname && !opensElsewhere) {
    event.preventDefault();
    navigate(anchor.pathname + anchor.search);
  }
});
