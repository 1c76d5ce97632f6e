import { clock } from "./clock.js";

const MAX_RESULTS = 256;
/** The longest that a slow request delays the queries that could share its result. */
const MAX_WAIT = 20;
/** After this time, a result no longer shows that its query is frequent. */
const UNUSED = 1_000;

/** A result, with the header that may say for how long it cannot change. */
export type Fetched<T> = [result: T, cacheControl: string | undefined];

interface Shared {
  /** Each caller gets a copy, which it may change. */
  json: string;
  validUntil: number;
  replaced?: Promise<unknown>;
}

/**
 * Shares a result for as long as its server has said that it cannot change. A query gets it only if
 * that time includes its own start. When it has expired, one query fetches the next for all.
 */
export class SharedResults<T> {
  readonly #results = new Map<string, Shared>();

  async get(query: string, request: () => Promise<Fetched<T>>): Promise<T> {
    const started = clock.now();
    for (let last; (last = this.#results.get(query));) {
      if (started <= last.validUntil) {
        // A loop that awaits only promises would keep all I/O waiting.
        await new Promise((resolve) => clock.setImmediate(resolve));
        return JSON.parse(last.json) as T;
      }
      if (last.replaced === undefined) {
        const next = this.#fetch(query, request);
        last.replaced = Promise.race([next.catch(() => undefined), clock.sleep(MAX_WAIT, undefined, { ref: false })]);
        return next;
      }
      await last.replaced;
      if (this.#results.get(query) === last) {
        this.#results.delete(query);
      }
    }
    return this.#fetch(query, request);
  }

  async #fetch(query: string, request: () => Promise<Fetched<T>>): Promise<T> {
    const sent = clock.now();
    const [result, cacheControl = ""] = await request();
    const maxAge = /\bmax-age-ms=(\d{1,3})\b/.exec(cacheControl)?.[1];
    if (maxAge !== undefined) {
      for (const [other, old] of this.#results) {
        if (sent - old.validUntil > UNUSED) {
          this.#results.delete(other);
        }
      }
      if (this.#results.size < MAX_RESULTS) {
        this.#results.set(query, { json: JSON.stringify(result), validUntil: sent + Number(maxAge) });
      }
    }
    return result;
  }
}
