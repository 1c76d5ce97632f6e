// The header and the warning banner of every page.

import { UNAUTHENTICATED, url } from "../api/http.js";
import { fetchNamespaces, findNamespace, isDemo, usersNamespace } from "../api/namespaces.js";
import { canRead, fetchSession, hasToken, signOut } from "../api/session.js";
import { navigate, readState } from "../state/url-state.js";
import { byId, element, patch, setOptions } from "./dom.js";
import { showLogin } from "./login.js";

const PAGES = { "/": "Dashboard", "/users": "Users", "/alerts": "Alerts", "/cluster": "Cluster", "/docs": "API" };

const navigation = element("nav", { "aria-label": "Pages" });
const namespaceSelect = element("select", { id: "namespace", "aria-label": "Namespace", hidden: true });
const demoBadge = element("span", { id: "demo", class: "badge", hidden: true }, "Generated demo data");
const signOutButton = element("button", { type: "button", class: "quiet", hidden: true }, "Sign out");

function renderNavigation(namespace, namespaceOfUsers = namespace) {
  const namespaces = { "/": namespace, "/users": namespaceOfUsers, "/alerts": namespace };
  patch(navigation, Object.entries(PAGES).map(([path, name]) => element("a", {
    href: url(path, { namespace: namespaces[path] }),
    "aria-current": path === location.pathname && "page",
  }, name)));
}

/** Shows a problem of the whole page; an empty message hides the banner. */
export function showWarning(message, isSevere = false) {
  byId("warning").classList.toggle("severe", isSevere);
  patch(byId("warning"), message);
}

export function renderHeader() {
  renderNavigation();
  document.querySelector("header").append(
    element("a", { class: "brand", href: "/" }, element("img", { src: "/page/icon.svg", alt: "" }), "Tallyring"),
    namespaceSelect, demoBadge, navigation, signOutButton);
  namespaceSelect.addEventListener("change", () => {
    const target = url(location.pathname === "/key" ? "/" : location.pathname, { namespace: namespaceSelect.value });
    if (location.pathname === "/key") {
      location.assign(target);
    } else {
      navigate(target);
    }
  });
  signOutButton.addEventListener("click", () => signOut().then(() => location.reload(), (error) => showWarning(error.message)));
  addEventListener(UNAUTHENTICATED, showLogin);
}

/** Fetches the session and the namespaces, and selects the namespace of the URL. */
export async function loadContext(signal) {
  const state = readState();
  const [session, listed] = await Promise.all([fetchSession(signal), fetchNamespaces(signal)]);
  const namespaces = listed.filter(({ name }) => canRead(session, name));
  signOutButton.hidden = !hasToken(session);
  namespaceSelect.hidden = false;
  setOptions(namespaceSelect, namespaces.map(({ name }) => [name]), state.namespace);
  const requested = findNamespace(namespaces, state.namespace);
  const namespace = location.pathname === "/users" && !state.namespace
    ? findNamespace(namespaces, usersNamespace(namespaces, requested.name)) : requested;
  namespaceSelect.value = namespace.name;
  demoBadge.hidden = !isDemo(namespaces, namespace.name);
  const ofUsers = usersNamespace(namespaces, namespace.name);
  // The demo's users belong to its shop, so the other pages lead back there.
  const leadsToShop = location.pathname === "/users" && !demoBadge.hidden;
  renderNavigation(leadsToShop ? undefined : namespace.name, ofUsers);
  return { state, session, namespaces, namespace };
}
