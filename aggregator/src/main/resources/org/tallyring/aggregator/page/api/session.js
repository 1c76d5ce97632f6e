// The caller's identity and roles. The token is in a cookie that scripts cannot read.

import { request } from "./http.js";

export const fetchSession = (signal) => request("/v1/session", { signal });

export const signIn = (token) => request("/v1/session", { body: { token } });

export const signOut = () => request("/v1/session", { method: "DELETE" });

/** A server without authentication grants every caller the role of a peer. */
export const hasToken = (session) => !session.may.includes("peer");

export const isAdmin = (session, namespace) =>
  ["peer", "admin:*", `admin:${namespace}`].some((grant) => session.may.includes(grant));

/** The roles ingest and write also list their namespaces, but cannot read them. */
export const canRead = (session, namespace) =>
  isAdmin(session, namespace) || ["read:*", `read:${namespace}`].some((grant) => session.may.includes(grant));
