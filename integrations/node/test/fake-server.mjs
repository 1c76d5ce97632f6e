import { EventEmitter, once } from "node:events";
import http from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";
import { Client } from "tallyring";

for (const name of Object.keys(process.env).filter((name) => name.startsWith("TALLY_"))) {
  Reflect.deleteProperty(process.env, name);
}

/** The fields by which a client recognizes the result of a query. */
export const complete = { ranges_total: 8, ranges_included: 8 };
export const accept = (request) => ({
  body: Array.isArray(request.body) ? { applied: request.body.length } : complete,
});
export const hang = () => undefined;
export const disconnect = (request) => void request.socket.destroy();
export const respond = (status, body, headers) => () => ({ status, body, headers });

/** Starts a server that uses one responder per request, and the last for all further requests. */
export async function fakeServer(t, responders = [accept], tls = undefined) {
  const requests = [];
  const events = new EventEmitter();
  const server = (tls ? https : http).createServer(tls ?? {}, async (incoming, response) => {
    const body = await text(incoming).catch(() => "");
    const parameters = new URL(incoming.url, "http://127.0.0.1").searchParams;
    const request = {
      target: incoming.url,
      age: Number(parameters.get("age_ms")),
      identity: [incoming.headers["tallyring-request-id"], Number(parameters.get("sequence"))],
      headers: incoming.headers,
      body: body ? JSON.parse(body) : undefined,
      socket: incoming.socket,
    };
    const reply = responders[Math.min(requests.push(request), responders.length) - 1](request);
    events.emit("request");
    if (reply) {
      response.writeHead(reply.status ?? 200, reply.headers);
      response.end(typeof reply.body === "string" ? reply.body : JSON.stringify(reply.body));
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const stop = () => server.close().closeAllConnections();
  t.after(stop);
  return { address: `127.0.0.1:${server.address().port}`, requests, stop, nextRequest: () => once(events, "request") };
}

/** Returns an address that refuses connections. */
export async function stoppedServer(t) {
  const server = await fakeServer(t);
  server.stop();
  return server;
}

/** Creates a client, and a list of its failures as `[key, reason, inDoubt]`. */
export function connect(t, server, options = {}) {
  const failures = [];
  const client = new Client({
    servers: server.address,
    onFailure: ({ key }, error) => failures.push([key, error.reason, error.inDoubt]),
    ...options,
  });
  t.after(() => client.close({ timeout: 0 }));
  return { client, failures };
}

export const keysOf = (server) => server.requests.map((request) => request.body.map((event) => event.key));
