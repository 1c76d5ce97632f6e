import assert from "node:assert/strict";
import { test } from "node:test";
import { clock as clientClock } from "../dist/clock.js";
import { accept, connect, fakeServer, respond } from "./fake-server.mjs";

/** Gives each even delta a time. */
function record(client, increments) {
  for (const [metric, key, delta] of increments) {
    client.record(metric, key, { delta, time: delta % 2 ? undefined : new Date("2026-11-24") });
  }
}

/** Records one batch, and returns the deltas by request. */
async function send(t, increments, responders = [accept], options = {}) {
  const server = await fakeServer(t, responders);
  const { client, failures } = connect(t, server, options);
  const now = performance.now();
  const clock = t.mock.method(clientClock, "now", () => now);
  record(client, increments);
  clock.mock.restore();
  await client.flush();
  assert.deepEqual(failures, []);
  return server.requests.map((request) => request.body.map((event) => event.delta).join());
}

const of = (metric, key, ...deltas) => deltas.map((delta) => [metric, key, delta]);
const noMinimum = [respond(200, { applied: 1 }, { "tallyring-minimums": "likes=false" }), accept];

test("keys share the requests that keep their order", async (t) => {
  const increments = [...of("stock", "a", 9, -2, -4, -3), ...of("stock", "b", 9, -2, -4, -3)];
  assert.deepEqual(await send(t, increments), ["9,9", "-2,-4,-2,-4", "-3,-3"]);
});

test("other metrics of a key need no further request", async (t) => {
  const increments = [...of("stock", "a", -2), ...of("views", "a", 3), ...of("stock", "a", -4)];
  assert.deepEqual(await send(t, increments), ["-2,3,-4"]);
});

test("a metric without a minimum needs no further request", async (t) => {
  assert.deepEqual(await send(t, of("likes", "a", -2, 3, -4, 5), noMinimum), ["-2", "3,-4,5"]);
});

test("a metric may have gained a minimum since the last batch", async (t) => {
  const server = await fakeServer(t, noMinimum);
  const { client } = connect(t, server);
  record(client, of("likes", "a", -1));
  await client.flush();
  record(client, of("likes", "a", 2, -1));
  await client.flush();
  assert.equal(server.requests.map((request) => request.body.length).join(), "1,1,1");
});

test("an ordered client keeps the order of all metrics", async (t) => {
  const increments = [...of("likes", "a", -2), ...of("views", "a", 3), ...of("likes", "a", 4)];
  assert.deepEqual(await send(t, increments, noMinimum, { ordered: true }), ["-2", "3", "4"]);
});

test("later requests keep the time of a batch with a gauge", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  const start = Math.floor(performance.now());
  t.mock.method(clientClock, "now", () => start + 1_000 * server.requests.length);
  client.record("level", "tank", { value: 1 });
  record(client, of("stock", "a", 9, -2, -3, -4));
  await client.flush();
  assert.equal(server.requests.map((request) => request.age).join(), "0,1000,2000,3000");
});
