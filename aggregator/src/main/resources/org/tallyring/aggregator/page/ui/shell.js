// The header and the warning banner of every page.

import { prefixedUrl, UNAUTHENTICATED } from "../api/http.js";
import { DEMO_USERS, fetchNames, fetchNamespaces, findNamespace, isDemo, usersNamespace } from "../api/namespaces.js";
import { canRead, fetchSession, hasToken, signOut } from "../api/session.js";
import { navigate, PAGE, readState } from "../state/url-state.js";
import { byId, element, patch, setOptions } from "./dom.js";
import { showLogin } from "./login.js";

const PAGES = { "/": "Dashboard", "/users": "Users", "/alerts": "Alerts", "/cluster": "Cluster", "/docs": "API" };

/** With more namespaces, the selector is a search field. */
const MAX_OPTIONS = 100;

/** A page whose URL names no namespace searches this many for counts. */
const MAX_PROBED_NAMESPACES = 10;

let names = [];

const navigation = element("nav", { "aria-label": "Pages" });
const namespaceSelect = element("select", { id: "namespace", "aria-label": "Namespace", hidden: true });
const namespaceSearch = element("input", {
  type: "search", list: "namespace-matches", "aria-label": "Find a namespace", placeholder: "Namespace", autocomplete: "off", hidden: true,
});
const matches = element("datalist", { id: "namespace-matches" });
const demoBadge = element("span", { id: "demo", class: "badge", hidden: true }, "Generated demo data");
const signOutButton = element("button", { type: "button", class: "quiet", hidden: true }, "Sign out");

function renderNavigation(namespace, namespaceOfUsers = namespace) {
  const namespaces = { "/": namespace, "/users": namespaceOfUsers, "/alerts": namespace };
  patch(navigation, Object.entries(PAGES).map(([path, name]) => element("a", {
    href: prefixedUrl(path, { namespace: namespaces[path] }),
    "aria-current": path === PAGE && "page",
  }, name)));
}

/** Shows a problem of the whole page; an empty message hides the banner. */
export function showWarning(message, isSevere = false) {
  byId("warning").classList.toggle("severe", isSevere);
  patch(byId("warning"), message);
}

function openNamespace(namespace) {
  if (PAGE === "/key") {
    location.assign(prefixedUrl("/", { namespace }));
  } else {
    navigate(prefixedUrl(PAGE, { namespace }));
  }
}

function suggestNamespaces() {
  const found = names.filter((name) => name.includes(namespaceSearch.value.toLowerCase()));
  patch(matches, found.slice(0, MAX_OPTIONS).map((value) => element("option", { value })));
}

function renderSelector(selected = "") {
  namespaceSelect.hidden = names.length > MAX_OPTIONS;
  namespaceSearch.hidden = !namespaceSelect.hidden;
  setOptions(namespaceSelect, names.slice(0, MAX_OPTIONS).map((name) => [name]), selected);
  if (document.activeElement !== namespaceSearch) {
    namespaceSearch.value = selected;
  }
}

export function renderHeader() {
  renderNavigation();
  document.querySelector("header").append(
    element("a", { class: "brand", href: prefixedUrl("/") }, element("img", { src: "page/icon.svg", alt: "" }), "Tallyring"),
    namespaceSelect, namespaceSearch, matches, demoBadge, navigation, signOutButton);
  namespaceSelect.addEventListener("change", () => openNamespace(namespaceSelect.value));
  namespaceSearch.addEventListener("change", () => namespaceSearch.value && openNamespace(namespaceSearch.value));
  namespaceSearch.addEventListener("input", suggestNamespaces);
  namespaceSearch.addEventListener("focus", () => namespaceSearch.select());
  signOutButton.addEventListener("click", () => signOut().then(() => location.reload(), (error) => showWarning(error.message)));
  addEventListener(UNAUTHENTICATED, showLogin);
}

/** Fetches the session and the definitions that the page may need, and selects the namespace of the URL. */
export async function loadContext(signal) {
  const state = readState();
  // This runs on every navigation, so a long list is fetched only once.
  const [session, listed] = await Promise.all([fetchSession(signal), names.length > MAX_OPTIONS ? names : fetchNames(signal)]);
  names = listed.filter((name) => canRead(session, name));
  const needed = ["default", DEMO_USERS, ...(state.namespace ? [state.namespace] : names.slice(0, MAX_PROBED_NAMESPACES))];
  const namespaces = (await fetchNamespaces(needed, signal)).filter(({ name }) => canRead(session, name));
  signOutButton.hidden = !hasToken(session);
  renderSelector(state.namespace);
  const requested = findNamespace(namespaces, state.namespace);
  const namespace = PAGE === "/users" && !state.namespace
    ? findNamespace(namespaces, usersNamespace(namespaces, requested.name)) : requested;
  renderSelector(namespace.name);
  demoBadge.hidden = !isDemo(namespaces, namespace.name);
  const ofUsers = usersNamespace(namespaces, namespace.name);
  // The demo's users belong to its shop, so the other pages lead back there.
  const leadsToShop = PAGE === "/users" && !demoBadge.hidden;
  renderNavigation(leadsToShop ? undefined : namespace.name, ofUsers);
  return { state, session, namespaces, namespace };
}
