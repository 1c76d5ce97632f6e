// Sends requests to the server that served the page.

/** A request that failed. `status` is 0 if no response arrived. */
export class ApiError extends Error {
  constructor(message, status = 0, reason = "", retainedFrom = undefined) {
    super(message);
    this.status = status;
    this.reason = reason;
    this.retainedFrom = retainedFrom;
  }
}

/** Fired on `window` when the server wants a token. */
export const UNAUTHENTICATED = "tallyring-unauthenticated";

/** Whether a failure means that earlier results must no longer be shown: they are deleted, or not the caller's. */
export const revokesData = ({ status }) => status === 403 || status === 404;

/** Longer than the server's own limit on a query. */
const TIMEOUT_MILLIS = 20_000;

/** The path under which a reverse proxy serves Tallyring, such as `/tally`; otherwise empty. */
export const PREFIX = new URL("../..", import.meta.url).pathname.slice(0, -1);

/** A path with those parameters that have a value. An array repeats its parameter. */
export function url(path, parameters = {}) {
  const pairs = Object.entries(parameters)
    .flatMap(([name, values]) => [values].flat().filter(Boolean).map((value) => [name, value]));
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs)}`;
}

/** As `url`, with the prefix that the browser needs. `send` and `request` add it themselves. */
export const prefixedUrl = (path, parameters) => PREFIX + url(path, parameters);

export const namespacePath = (namespace, ...segments) =>
  `/v1/namespaces/${[namespace, ...segments].map(encodeURIComponent).join("/")}`;

/** Returns the text of a successful response. A request with a body is a POST by default. */
export async function send(path, { body, method = body ? "POST" : "GET", signal, timeoutMillis = TIMEOUT_MILLIS } = {}) {
  const timeout = AbortSignal.timeout(timeoutMillis);
  let response;
  let text;
  try {
    response = await fetch(PREFIX + path, {
      method,
      signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
      ...(body && { headers: { "content-type": "application/json" }, body: JSON.stringify(body) }),
    });
    text = await response.text();
  } catch {
    signal?.throwIfAborted();
    throw new ApiError("Cannot reach the server.");
  }
  signal?.throwIfAborted();
  if (response.status === 401) {
    dispatchEvent(new Event(UNAUTHENTICATED));
  }
  if (!response.ok) {
    // The error page of a proxy is not JSON.
    const error = response.headers.get("content-type")?.includes("json") ? JSON.parse(text) : {};
    throw new ApiError(error.message ?? `The server returned status ${response.status}.`, response.status, error.reason, error.retained_from);
  }
  return text;
}

/** `numbers=text` leaves scores as numbers, whose digits only the source text preserves. */
const keepScoreDigits = (name, value, context) =>
  (name === "score" && typeof value === "number" ? context?.source ?? value : value);

/** As `send`, for a JSON response. */
export async function request(path, options) {
  return JSON.parse(await send(path, options), keepScoreDigits);
}

/** A rejection handler that turns errors with one of the reasons into `undefined`. */
export const ignoring = (...reasons) => (error) => {
  if (!reasons.includes(error.reason)) {
    throw error;
  }
};
