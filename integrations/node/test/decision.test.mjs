import assert from "node:assert/strict";
import { test } from "node:test";
import { accept, connect, disconnect, fakeServer, hang, keysOf, respond } from "./fake-server.mjs";

const quotas = [{ count: "10", remaining: "0", reset: "2026-12-01T00:00:00Z" }];
const rejected = (reason, fields) => respond(200, { rows: [{ index: 0, outcome: "rejected", reason }], ...fields });

test("values wait for the retry of an earlier value", async (t) => {
  const server = await fakeServer(t, [disconnect, accept, accept, respond(200, { counts: ["3"] })]);
  const { client } = connect(t, server);
  client.record("level", "tank", { value: 1 });
  await server.nextRequest();
  client.record("level", "tank", { value: 2 });
  assert.equal(await client.recordAndCount("level", "tank", { value: 3 }), "3");
  const values = server.requests.flatMap((request) => request.body).map((event) => event.value);
  assert.deepEqual(values, ["1", "1", "2", "3"]);
});

test("amounts of sums do not wait for each other", async (t) => {
  const server = await fakeServer(t, [respond(200, { applied: 1 }, { "tallyring-gauges": "input=false" }), hang]);
  const { client } = connect(t, server);
  await client.recordAsync(null, "a", { amounts: { input: 1 } });
  for (const key of ["b", "c"]) {
    client.record(null, key, { amounts: { input: 1 } });
    await server.nextRequest();
  }
  assert.deepEqual(keysOf(server), [["a"], ["b"], ["c"]]);
});

test("a retry for a count has the same request id, and a rejection throws", async (t) => {
  const server = await fakeServer(t, [disconnect, respond(200, { counts: ["7"] }), rejected("BELOW_MINIMUM")]);
  const { client } = connect(t, server);
  assert.equal(await client.recordAndCount("m", "a", { delta: 2 }), "7");
  assert.deepEqual(Object.keys(server.requests[0].body), ["request_id", "metric", "key", "delta"]);
  assert.deepEqual(server.requests[1].body, server.requests[0].body);
  await assert.rejects(client.recordAndCount("m", "a", { delta: -9 }), { reason: "BELOW_MINIMUM" });
});

test("successive calls number one request id, and concurrent calls have their own", async (t) => {
  const decided = respond(200, { counts: ["1"], quotas });
  const server = await fakeServer(t, [disconnect, decided, respond(404, {}), decided]);
  const { client } = connect(t, server);
  const acquire = () => client.tryAcquire("m", "a", { maximum: 10, per: "day", timeout: 20_000 });
  await acquire();
  await assert.rejects(acquire());
  await Promise.all([client.recordAndCount("m", "a"), acquire()]);
  const sequences = {};
  for (const { body, identity } of server.requests) {
    (sequences[body.request_id] ??= []).push(identity[1]);
  }
  assert.deepEqual(Object.values(sequences), [[0, 0, 1, 2], [0]]);
});

test("a full quota is a result and no failure", async (t) => {
  const server = await fakeServer(t, [respond(200, { quotas }), rejected("ABOVE_MAXIMUM", { quotas })]);
  const { client } = connect(t, server);
  const quota = { maximum: 10, per: "month", failOpen: true, timeout: 20_000 };
  const result = { count: "10", remaining: "0", reset: new Date("2026-12-01T00:00:00Z") };
  assert.deepEqual(await client.tryAcquire("m", "a", quota), { allowed: true, ...result });
  assert.deepEqual(await client.tryAcquire("m", "a", quota), { allowed: false, ...result });
  assert.deepEqual([server.requests[0].body.maximum, server.requests[0].body.per], ["10", "month"]);
});

test("fails open or closed without a decision", async (t) => {
  const { client } = connect(t, await fakeServer(t, [hang]));
  for (const failOpen of [true, false]) {
    const { allowed, failure } = await client.tryAcquire("m", "a", { maximum: 1, last: "60s", failOpen, timeout: 20 });
    assert.deepEqual([allowed, failure.reason, failure.inDoubt], [failOpen, "DEADLINE", true]);
  }
});

test("values and amounts have no delta", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  client.record("best", "a", { value: 0 });
  await client.recordAsync(null, "a", { amounts: { units: 2n, revenue: "3.50" } });
  assert.deepEqual(
    server.requests.flatMap((request) => request.body),
    [
      { metric: "best", key: "a", value: "0" },
      { key: "a", amounts: { units: "2", revenue: "3.50" } },
    ],
  );
});
