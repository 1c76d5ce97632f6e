import dns from "node:dns";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import type { LookupFunction } from "node:net";
import { createSecureContext } from "node:tls";
import { clock } from "./clock.js";
import { invalid, TallyringError } from "./error.js";
import type { ClientOptions } from "./options.js";

const CONNECT_TIMEOUT = 3_000;
const ATTEMPT_TIMEOUT = 10_000;
const PROBE: Request = { path: "/healthz" };
/** The results of a probe, worst first. */
const [SILENT, INCOMPLETE, COMPLETE] = [0, 1, 2];
const PROBE_AFTER = 500;
const PROBE_TIMEOUT = 1_000;
/** Below the server's idle timeout, so that no request is sent on a connection that is closing. */
const IDLE_TIMEOUT = 5_000;

export interface Request {
  path: string;
  /** Default: POST with a body, and GET without. */
  method?: "PATCH";
  body?: string | undefined;
  requestId?: string;
  /** The id of the only cluster that may accept the write. */
  cluster?: string | undefined;
  /** The milliseconds after which the server returns the outcomes that it has. */
  timeout?: number | undefined;
  /** Called once there is a connection, after which the request can reach the server. */
  onSent?: () => void;
}

/** The fields of a response that the client interprets. */
export interface Document {
  code?: string;
  reason?: string;
  message?: string;
  /** `load` if the server rejected the request because of its namespace's load. */
  limit?: string;
  applied?: number;
  duplicate?: number;
  in_doubt?: number;
  stale?: number;
  counts?: unknown[];
  quotas?: unknown[];
  status?: string;
  metrics?: unknown[];
  ranges_included?: number;
  ranges_total?: number;
  rows?: { index: number; outcome: string; reason?: string; message?: string }[];
}

/** The result of one attempt. */
export interface Attempt {
  /** The HTTP status; 0 without a usable response. */
  status: number;
  document: Document;
  /** Absent if the attempt succeeded. */
  error?: TallyringError;
  retryable: boolean;
  /** The delay that the server requests, in milliseconds. */
  retryAfter: number;
  /** Whether the request can have reached the server. */
  sent: boolean;
  /** The header `tallyring-gauges`. */
  gauges?: string | undefined;
  /** The header `tallyring-minimums`. */
  minimums?: string | undefined;
  cacheControl?: string | undefined;
  /** The id of the cluster that the attempt reached, as far as it is known. */
  cluster?: string | undefined;
}

/** Returns the jittered delay after a number of consecutive failures, in milliseconds. */
export function backoff(failures: number): number {
  return Math.min(25 * 2 ** failures, 1_000) * (0.5 + Math.random() / 2);
}

/** Sends requests to one aggregator, and to the next after a retryable error or an incomplete result. */
export class Transport {
  readonly #servers: URL[];
  readonly #credentials: ClientOptions;
  readonly #agents = new Map<string, http.Agent>();
  /** The IP address of each server that last accepted a connection but did not respond. */
  readonly #failed = new Map<URL, string>();
  readonly #probes = new Map<URL, Promise<boolean>>();
  #lastStall: { server: URL; time: number } | undefined;
  #cluster: string | undefined;
  #current = 0;

  constructor(options: ClientOptions) {
    const explicitToken = options.token !== undefined;
    this.#credentials = {
      token: options.token ?? environment("TALLY_TOKEN"),
      tokenFile: options.tokenFile ?? (explicitToken ? undefined : environment("TALLY_TOKEN_FILE")),
      ca: options.ca ?? environment("TALLY_CA"),
      certificate: options.certificate ?? environment("TALLY_CERT"),
      key: options.key ?? environment("TALLY_CERT_KEY"),
    };
    const tls = (this.#credentials.ca ?? this.#credentials.certificate) !== undefined;
    const servers = options.servers ?? environment("TALLY_SERVER") ?? "127.0.0.1:7070";
    this.#servers = String(servers)
      .split(",")
      .map((server) => parseServer(server.trim(), tls));
  }

  /** Makes one attempt. Never rejects, and its socket does not keep the process alive. */
  async send(request: Request, signal: AbortSignal): Promise<Attempt> {
    const index = this.#current;
    const attempt = await this.#attempt(this.#servers[index] as URL, request, signal).catch(
      (cause: unknown): Attempt => {
        const message = `cannot use the token or the TLS settings: ${String(cause)}`;
        const error = new TallyringError("BAD_PARAMETER", message, false, { cause });
        return { status: 0, document: {}, error, retryable: false, retryAfter: 0, sent: false };
      },
    );
    if ((attempt.retryable || lacksRanges(attempt.document)) && this.#current === index) {
      this.#current = (index + 1) % this.#servers.length;
      if (attempt.status !== 0 && this.#servers[this.#current] === this.#stalled()) {
        this.#current = (index + 2) % this.#servers.length;
      }
    }
    return attempt;
  }

  close(): void {
    for (const agent of this.#agents.values()) {
      agent.destroy();
    }
  }

  /** The server that has just been left. No other is, so a retry gets its full timeout. */
  #stalled(): URL | undefined {
    const stall = this.#lastStall;
    return stall && clock.now() - stall.time < ATTEMPT_TIMEOUT ? stall.server : undefined;
  }

  /** Moves to a healthier server, if this one is silent or cut off from shards. */
  async #leave(server: URL): Promise<boolean> {
    const probe = async (probed: URL): Promise<number> => {
      const reply = await this.#attempt(probed, PROBE, AbortSignal.timeout(PROBE_TIMEOUT)).catch(() => undefined);
      if (!reply?.status) {
        return SILENT;
      }
      return lacksRanges(reply.document) || reply.status >= 500 ? INCOMPLETE : COMPLETE;
    };
    const own = (this.#stalled() ?? server) === server ? await probe(server) : COMPLETE;
    if (own < COMPLETE) {
      for (const [index, other] of this.#servers.entries()) {
        if (other !== server && (await probe(other)) > own) {
          this.#current = index;
          this.#lastStall = { server, time: clock.now() };
          return true;
        }
      }
    }
    return false;
  }

  /** Ends a request if its server stalls. Concurrent requests share the probes. */
  #monitor(server: URL, request: http.ClientRequest): void {
    const timer = clock
      .setInterval(() => {
        const probe = this.#probes.get(server) ?? this.#leave(server).finally(() => this.#probes.delete(server));
        this.#probes.set(server, probe);
        void probe.then((left) => left && request.destroy(new Error("the server has stalled")));
      }, PROBE_AFTER)
      .unref();
    request.once("close", () => {
      clock.clearInterval(timer);
    });
  }

  #attempt(
    server: URL,
    { path, method, body, requestId, cluster, timeout, onSent }: Request,
    signal: AbortSignal,
  ): Promise<Attempt> {
    const known = this.#cluster;
    return new Promise((resolve) => {
      const tls = server.protocol === "https:";
      const { tokenFile } = this.#credentials;
      const token = tokenFile ? readFileSync(tokenFile, "utf8") : this.#credentials.token;
      const request = (tls ? https : http).request(server, {
        method: method ?? (body === undefined ? "GET" : "POST"),
        path: server.pathname.replace(/\/$/, "") + path,
        headers: {
          ...(token && { authorization: `Bearer ${token.trim()}` }),
          ...(body && { "content-type": "application/json" }),
          ...(requestId && { "tallyring-request-id": requestId }),
          ...(cluster && { "tallyring-cluster-id": cluster }),
          ...(timeout && { "tallyring-timeout-ms": timeout }),
        },
        agent: this.#agent(server.protocol),
        lookup: lookupAfter(this.#failed.get(server)),
        signal,
      });
      if (this.#servers.length > 1 && path !== PROBE.path) {
        this.#monitor(server, request);
      }
      let sent = false;
      let address: string | undefined;
      const fail = (cause: NodeJS.ErrnoException): void => {
        clock.clearTimeout(timer);
        if (address !== undefined) {
          this.#failed.set(server, address);
        }
        // The error for a host with several addresses has a code, but no message.
        const problem = cause.message || String(cause.code);
        resolve({ ...unavailable(`no response from ${server.host}: ${problem}`, sent, cause), cluster: known });
      };
      const failAfter = (delay: number): NodeJS.Timeout =>
        clock.setTimeout(() => request.destroy(new Error(`timeout after ${delay} ms`)), delay).unref();
      let timer = failAfter(CONNECT_TIMEOUT);
      const connected = (): void => {
        sent = true;
        onSent?.();
        clock.clearTimeout(timer);
        timer = failAfter(ATTEMPT_TIMEOUT);
      };
      request.on("socket", (socket) => {
        socket.unref();
        if (request.reusedSocket) {
          address = socket.remoteAddress;
          connected();
        } else {
          socket.once("connect", () => (address = socket.remoteAddress));
          socket.once(tls ? "secureConnect" : "connect", connected);
        }
      });
      request.on("error", fail);
      request.on("response", (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (chunk: string) => (text += chunk));
        response.on("error", fail);
        response.on("end", () => {
          clock.clearTimeout(timer);
          try {
            this.#noteCluster(server, response.headers["tallyring-cluster-id"]?.toString());
            resolve({ ...interpret(server, response, text, proofOf(path, requestId)), cluster: this.#cluster });
          } catch (unreadable) {
            // It would be an uncaught exception, which ends the application.
            fail(unreadable as Error);
          }
        });
      });
      request.end(body);
    });
  }

  #noteCluster(server: URL, reported: string | undefined): void {
    const known = this.#cluster;
    if (reported && reported !== known) {
      this.#cluster = reported;
      if (known) {
        console.error(
          `tallyring: the server ${server.host} belongs to a new cluster with the id ${reported}, which replaces ${known}; if it was not rebuilt, correct the list of servers`,
        );
      }
    }
  }

  #agent(protocol: string): http.Agent {
    let agent = this.#agents.get(protocol);
    if (agent === undefined) {
      const { ca, certificate, key } = this.#credentials;
      const options = { keepAlive: true, timeout: IDLE_TIMEOUT };
      agent =
        protocol === "https:"
          ? new https.Agent({
              ...options,
              secureContext: createSecureContext({ ca: pem(ca), cert: pem(certificate), key: pem(key) }),
            })
          : new http.Agent(options);
      this.#agents.set(protocol, agent);
    }
    return agent;
  }
}

/** Orders the addresses of a name so that they start after the given one. Node.js tries them in turn. */
function lookupAfter(failed: string | undefined): LookupFunction {
  return (hostname, options, callback) => {
    dns.lookup(hostname, { ...options, all: true }, (error, found) => {
      if (error) {
        callback(error, []);
        return;
      }
      const start = found.findIndex(({ address }) => address === failed) + 1;
      const addresses = [...found.slice(start), ...found.slice(0, start)];
      if (options.all) {
        callback(null, addresses);
      } else {
        callback(null, addresses[0]?.address ?? "", addresses[0]?.family);
      }
    });
  };
}

function lacksRanges(document: Document): boolean {
  return document.ranges_included !== document.ranges_total;
}

function environment(name: string): string | undefined {
  return process.env[name] === "" ? undefined : process.env[name];
}

function pem(pathOrText: string | undefined): string | undefined {
  return pathOrText === undefined || pathOrText.includes("-----BEGIN") ? pathOrText : readFileSync(pathOrText, "utf8");
}

function parseServer(server: string, tls: boolean): URL {
  const text = server.includes("://") ? server : `${tls ? "https" : "http"}://${server}`;
  if (!URL.canParse(text) || new URL(text).port === "0" || !(tls ? /^https:/ : /^https?:/).test(text)) {
    const rule = tls ? "host:port or an https URL, because TLS is configured" : "host:port or an HTTP URL";
    throw invalid("BAD_PARAMETER", "servers", server, rule);
  }
  return new URL(text);
}

function unavailable(message: string, sent: boolean, cause?: unknown): Attempt {
  const error = new TallyringError("UNAVAILABLE", message, false, { cause });
  return { status: 0, document: {}, error, retryable: true, retryAfter: 0, sent };
}

/** The fields of which a successful response has at least one: of a write, a probe, or any other call. */
function proofOf(path: string, requestId: string | undefined): (keyof Document)[] {
  if (requestId !== undefined) {
    return ["applied"];
  }
  return path === PROBE.path ? ["status", "ranges_total"] : ["ranges_total", "metrics", "stale"];
}

function interpret(server: URL, response: http.IncomingMessage, text: string, proof: (keyof Document)[]): Attempt {
  const status = response.statusCode ?? 0;
  const document = parse(status === 200 ? text : quoteCounts(text));
  if (document?.applied !== undefined) {
    // `numbers=text` also quotes these.
    [document.applied, document.duplicate] = [document.applied, document.duplicate ?? 0].map(Number);
  }
  const gauges = response.headers["tallyring-gauges"]?.toString();
  const minimums = response.headers["tallyring-minimums"]?.toString();
  const cacheControl = response.headers["cache-control"];
  if (status >= 200 && status < 300) {
    // Anything else comes from a proxy, such as a maintenance page.
    return status === 200 && document !== undefined && proof.some((field) => field in document)
      ? { status, document, retryable: false, retryAfter: 0, sent: true, gauges, minimums, cacheControl }
      : unavailable(`HTTP ${status} from ${server.host} is not a response of Tallyring`, true);
  }
  // A proxy may send JSON too, but not with such a reason, and only a proxy sends a status above 507.
  const recognized = document?.applied !== undefined || /^[A-Z][A-Z_]*$/.test(String(document?.reason));
  const own = recognized && status <= 507 ? document : undefined;
  const { code, reason = `HTTP_${status}`, message = `${server.host} returned HTTP ${status}` } = own ?? {};
  // Any server error of a proxy is transient, such as a CDN's 522.
  const transient = [408, 429, 500, 502, 503, 504].includes(status) || (own ? code === "ABORTED" : status >= 500);
  return {
    status,
    document: own ?? {},
    error: new TallyringError(reason, message),
    // The outcomes of attribute updates are final.
    retryable: transient && own?.stale === undefined,
    retryAfter: Math.min(Number(response.headers["retry-after"]) * 1_000 || 0, 3_600_000),
    sent: true,
    gauges,
    minimums,
  };
}

/** An error response ignores `numbers=text`, and `JSON.parse` would round its counts. */
function quoteCounts(text: string): string {
  return text.replace(/"counts":\[[^\]]*|"(count|remaining)":[^,}]*/g, (field) =>
    field.replace(/(?<=[:,[])-?\d[^,]*/g, '"$&"'),
  );
}

function parse(text: string): Document | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
