// Renders a page below the header, for as long as its namespace and its session last.

import { prefixedUrl, UNAUTHENTICATED } from "../api/http.js";
import { DEMO_USERS, fetchNames, fetchNamespaces, findNamespace, isDemo, usersNamespace } from "../api/namespaces.js";
import { callerChanges, canRead, fetchSession, hasToken, signOut } from "../api/session.js";
import { h as element, render } from "../preact.js";
import { navigate, onStateChange, PAGE, readState } from "../state/url-state.js";
import { follows, select } from "./controls.js";
import { Login } from "./login.js";

const PAGES = { "/": "Dashboard", "/users": "Users", "/alerts": "Alerts", "/cluster": "Cluster", "/docs": "API" };

/** With more namespaces, the selector is a search field. */
const MAX_OPTIONS = 100;

/** A page whose URL names no namespace searches this many for counts. */
const MAX_PROBED_NAMESPACES = 10;

let page;
let shell = { names: [], typed: "" };

function update(changes) {
  if (shell.session && changes?.session && shell.session.caller !== changes.session.caller) {
    location.reload();
  }
  shell = { ...shell, ...changes };
  const { namespace } = readState();
  // With another key, Preact discards the component and all of its state.
  const content = shell.needsToken ? element(Login) : element(page.component, { ...page.props, key: namespace, url: location.search });
  render([header(namespace), content], document.getElementById("page"));
}

function openNamespace(namespace) {
  if (PAGE === "/key") {
    location.assign(prefixedUrl("/", { namespace }));
  } else {
    navigate(prefixedUrl(PAGE, { namespace }));
  }
}

function selector({ names, typed }, selected = "") {
  if (names.length <= MAX_OPTIONS) {
    return names.length > 0 && select({ id: "namespace", "aria-label": "Namespace" }, names.map((name) => [name]), selected, openNamespace);
  }
  const found = names.filter((name) => name.includes(typed)).slice(0, MAX_OPTIONS);
  return [
    element("input", {
      id: "namespace", type: "search", list: "namespace-matches", "aria-label": "Find a namespace", placeholder: "Namespace", autocomplete: "off",
      ref: follows(selected),
      onFocus: ({ target }) => target.select(),
      onInput: ({ target }) => update({ typed: target.value.toLowerCase() }),
      onChange: ({ target }) => target.value && openNamespace(target.value),
    }),
    element("datalist", { id: "namespace-matches" }, found.map((value) => element("option", { key: value, value }))),
  ];
}

function header(requested) {
  const { namespaces = [], namespace } = shell.context?.state.namespace === requested ? shell.context ?? {} : {};
  const name = namespace?.name ?? requested;
  const showsDemo = isDemo(namespaces, name);
  // The demo's users belong to its shop, so the other pages lead back there.
  const others = PAGE === "/users" && showsDemo ? undefined : name;
  const leave = () => signOut().then(() => location.reload(), (error) => update({ signOutError: `You are still signed in. ${error.message}` }));
  return element("header", {},
    element("a", { class: "brand", href: prefixedUrl("/") }, element("img", { src: "page/icon.svg", alt: "" }), "Tallyring"),
    selector(shell, name),
    showsDemo && element("span", { id: "demo", class: "badge" }, "Generated demo data"),
    element("nav", { "aria-label": "Pages" }, Object.entries(PAGES).map(([path, title]) => element("a", {
      href: prefixedUrl(path, { namespace: path === "/users" ? usersNamespace(namespaces, name) : others }),
      "aria-current": path === PAGE ? "page" : undefined,
    }, title))),
    shell.session && hasToken(shell.session) && element("button", { class: "quiet", onClick: leave }, "Sign out"),
    shell.signOutError && element("span", { role: "alert", class: "error" }, shell.signOutError));
}

/** The content of a page, below a banner for a problem of the whole page. */
export const main = ({ warning, isSevere, isBusy }, ...content) => element("main", { "aria-busy": isBusy },
  element("div", { id: "warning", role: "alert", class: isSevere && "severe" }, warning), content);

/**
 * Shows a component, which gets the URL's query as `url`. Another namespace gets a new instance, and none exists
 * without a session. So the data that the component holds cannot outlive either.
 *
 * @param isPublic whether the page stays readable without a token
 */
export function showPage(component, props, { isPublic = false } = {}) {
  page = { component, props };
  onStateChange(() => update());
  callerChanges.onmessage = () => location.reload();
  addEventListener(UNAUTHENTICATED, () => update({ names: [], session: undefined, context: undefined, needsToken: !isPublic }));
  update();
}

/** Offers Sign out on a page without a namespace. The page's own requests report a failure. */
export const loadSession = () => fetchSession().then((session) => update({ session }), () => {});

/** Fetches the session and the definitions that the page may need, and selects the namespace of the URL. */
export async function loadContext(signal) {
  const state = readState();
  // This runs on every navigation, so a long list is fetched only once.
  const [session, listed] = await Promise.all([fetchSession(signal), shell.names.length > MAX_OPTIONS ? shell.names : fetchNames(signal)]);
  const names = listed.filter((name) => canRead(session, name));
  const needed = ["default", DEMO_USERS, ...(state.namespace ? [state.namespace] : names.slice(0, MAX_PROBED_NAMESPACES))];
  const namespaces = (await fetchNamespaces(needed, signal)).filter(({ name }) => canRead(session, name));
  update({ session, names });
  const requested = findNamespace(namespaces, state.namespace);
  const namespace = PAGE === "/users" && !state.namespace
    ? findNamespace(namespaces, usersNamespace(namespaces, requested.name)) : requested;
  const context = { state, session, namespaces, namespace };
  update({ context });
  return context;
}
