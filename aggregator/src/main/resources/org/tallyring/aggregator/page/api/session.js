// The caller's identity and roles. The token is in a cookie that scripts cannot read.

import { request } from "./http.js";

export const fetchSession = (signal) => request("/v1/session", { signal });

/** All tabs share the cookie. A message tells the others, even hidden ones, that their caller has changed. */
export const callerChanges = new BroadcastChannel("tallyring-caller");

const changeCaller = (options) => request("/v1/session", options).then(() => callerChanges.postMessage(""));

export const signIn = (token) => changeCaller({ body: { token } });

export const signOut = () => changeCaller({ method: "DELETE" });

/** A server without authentication grants every caller the role of a peer. */
export const hasToken = (session) => !session.may.includes("peer");

export const isAdmin = (session, namespace) =>
  ["peer", "admin:*", `admin:${namespace}`].some((grant) => session.may.includes(grant));

/** The roles ingest and write also list their namespaces, but cannot read them. */
export const canRead = (session, namespace) =>
  isAdmin(session, namespace) || ["read:*", `read:${namespace}`].some((grant) => session.may.includes(grant));
