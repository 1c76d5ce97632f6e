// Calls the query API. Counts arrive as strings, so that none is rounded.

import { namespacePath, PREFIX, request, send } from "./http.js";

/** The server's limit on `k` and on a page. */
export const MAX_ROWS = 1000;

/** The server's limit on included metrics. */
export const MAX_INCLUDED = 8;

/** For this long after a change, the server may still return a cached result. */
export const CACHE_MILLIS = 1000;

const DOWNLOAD_TIMEOUT_MILLIS = 600_000;

const withoutEmpty = (parameters) => Object.fromEntries(
  Object.entries(parameters).filter(([, value]) => (Array.isArray(value) ? value.length > 0 : value)));

export const query = (namespace, parameters, signal) =>
  request(`${namespacePath(namespace, "query")}?numbers=text`, { body: withoutEmpty(parameters), signal });

export const querySpreadsheet = (namespace, parameters) => send(`${namespacePath(namespace, "query")}?format=csv&spreadsheet=true`,
  { body: withoutEmpty(parameters), timeoutMillis: DOWNLOAD_TIMEOUT_MILLIS });

/** The query as a shell command. */
export function curlCommand(namespace, parameters) {
  const body = JSON.stringify(withoutEmpty(parameters)).replaceAll("'", "'\\''");
  return `curl ${location.origin}${PREFIX}${namespacePath(namespace, "query")} -H 'content-type: application/json' -d '${body}'`;
}

/** The top key of all time. The aggregator has it in memory, so it can be polled. */
export const probe = (namespace, metric, signal) => query(namespace, { metric, by: "key", k: 1 }, signal);
