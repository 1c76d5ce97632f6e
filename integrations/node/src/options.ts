import { invalid, type TallyringError } from "./error.js";
import type { Increment } from "./increment.js";

/** Receives each increment that was not awaited and is rejected, dropped or in doubt. */
export type FailureHandler = (increment: Increment, error: TallyringError) => unknown;

/** All durations are in milliseconds. */
export interface ClientOptions {
  /** Aggregators, as `host:port` or URLs. Default: TALLY_SERVER, else `127.0.0.1:7070`. */
  servers?: string | readonly string[] | undefined;
  /** Default: `default`. */
  namespace?: string | undefined;
  /** The bearer token. Default: TALLY_TOKEN. */
  token?: string | undefined;
  /** A file with the token, read for each request. Default: TALLY_TOKEN_FILE. */
  tokenFile?: string | undefined;
  /** Use TLS with this CA certificate: a path, or PEM text. Default: TALLY_CA. */
  ca?: string | undefined;
  /** The client certificate for mutual TLS: a path, or PEM text. Default: TALLY_CERT. */
  certificate?: string | undefined;
  /** The private key of the certificate: a path, or PEM text. Default: TALLY_CERT_KEY. */
  key?: string | undefined;
  /** How long an increment or a query is retried, up to 30 minutes. Default: 120,000. */
  deadline?: number | undefined;
  /** How many increments can be unacknowledged. Default: 100,000. */
  maxBuffered?: number | undefined;
  /** How long `record` lets a batch fill, up to 100. Default: 5. */
  linger?: number | undefined;
  /** Count all increments of a key in order, even those whose order changes no count. Default: false. */
  ordered?: boolean | undefined;
  /** How long the client flushes at exit and in `close`. Default: 5,000. */
  exitTimeout?: number | undefined;
  /** Default: write to standard error, rate-limited. */
  onFailure?: FailureHandler | undefined;
}

export interface CallOptions {
  /** Rejects the call with the signal's reason. */
  signal?: AbortSignal | undefined;
  /** Rejects the call with `DEADLINE` after this many milliseconds. */
  timeout?: number | undefined;
}

/** Half of the hour for which the server deduplicates a request id. */
export const MAX_DEADLINE = 1_800_000;

/** A longer delay makes `setTimeout` fire at once. */
export const MAX_TIMER = 2 ** 31 - 1;

export function inRange(name: string, value: number, min: number, max: number): number {
  if (!Number.isFinite(value) || value < min || value > max) {
    throw invalid("BAD_PARAMETER", name, value, `${min}..${max}`);
  }
  return value;
}
