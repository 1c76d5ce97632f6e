import assert from "node:assert/strict";
import { test } from "node:test";
import { clock as clientClock } from "../dist/clock.js";
import { accept, connect, disconnect, fakeServer, hang, keysOf, respond } from "./fake-server.mjs";

const quotas = [{ count: "10", remaining: "0", reset: "2026-12-01T00:00:00Z" }];
const daily = { maximum: 10, per: "day", timeout: 20_000 };
const rejected = (reason, fields) =>
  respond(200, { applied: 0, duplicate: 0, rows: [{ index: 0, outcome: "rejected", reason }], ...fields });

test("a quota fails open in an outage, but not in a flood", async (t) => {
  for (const limit of [undefined, "load"]) {
    const full = respond(507, { reason: "DISK_FULL", applied: 0 });
    const { client } = connect(t, await fakeServer(t, [respond(429, { reason: "OVERLOADED", limit }), full]));
    const { allowed, failure } = await client.tryAcquire("m", "a", { ...daily, failOpen: true });
    assert.deepEqual([allowed, failure.reason], [limit === undefined, "DISK_FULL"]);
  }
});

test("values wait for the retry of an earlier value", async (t) => {
  const server = await fakeServer(t, [
    disconnect,
    accept,
    accept,
    respond(200, { applied: "1", duplicate: "0", counts: ["3"] }),
  ]);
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
  const server = await fakeServer(t, [
    disconnect,
    respond(200, { applied: "1", duplicate: "0", counts: ["7"] }),
    rejected("BELOW_MINIMUM"),
  ]);
  const { client } = connect(t, server);
  assert.equal(await client.recordAndCount("m", "a", { delta: 2 }), "7");
  assert.deepEqual(server.requests[0].body, [{ metric: "m", key: "a", delta: "2" }]);
  assert.deepEqual(server.requests[1].identity, server.requests[0].identity);
  assert.deepEqual(server.requests[1].body, server.requests[0].body);
  await assert.rejects(client.recordAndCount("m", "a", { delta: -9 }), { reason: "BELOW_MINIMUM" });
});

test("successive calls number one request id", async (t) => {
  const decided = respond(200, { applied: "1", duplicate: "0", counts: ["1"], quotas });
  const server = await fakeServer(t, [disconnect, decided, respond(404, {}), decided]);
  const { client } = connect(t, server);
  await client.tryAcquire("m", "a", daily);
  await assert.rejects(client.tryAcquire("m", "a", { ...daily, failOpen: true }), { reason: "HTTP_404" });
  await client.recordAndCount("m", "a");
  const identities = server.requests.map(({ identity }) => identity);
  assert.deepEqual(
    identities,
    [0, 0, 1, 2].map((sequence) => [identities[0][0], sequence]),
  );
});

test("concurrent calls share a request, and an unavailable range delays only its own", async (t) => {
  const results = '"counts":[9007199254740993,9.50,null],"quotas":[null,{"count":9.50,"remaining":0.50,"reset":null}]';
  const rows = [
    { index: 1, outcome: "rejected", reason: "ABOVE_MAXIMUM" },
    { index: 2, outcome: "in_doubt" },
  ];
  const server = await fakeServer(t, [respond(504, `{"applied":1,"rows":${JSON.stringify(rows)},${results}}`), hang]);
  const { client } = connect(t, server);
  const count = client.recordAndCount("m", "a");
  const quota = client.tryAcquire("m", "b", daily);
  const late = assert.rejects(client.recordAndCount("m", "c"), { reason: "CLIENT_CLOSED", inDoubt: true });
  assert.deepEqual([await count, (await quota).allowed, (await quota).remaining], ["9007199254740993", false, "0.50"]);
  assert.ok(server.requests[0].headers["tallyring-timeout-ms"] < daily.timeout);
  await Promise.all([client.close({ timeout: 0 }), late]);
});

test("a call that is aborted before its first attempt is not sent, and close waits for the others", async (t) => {
  const server = await fakeServer(t, [respond(200, { applied: "2", duplicate: "0", counts: ["1", "2"] })]);
  const { client } = connect(t, server);
  const controller = new AbortController();
  const aborted = assert.rejects(client.recordAndCount("m", "a", { signal: controller.signal }), {
    name: "AbortError",
  });
  const counts = Promise.all(["b", "c"].map((key) => client.recordAndCount("m", key)));
  controller.abort();
  await Promise.all([aborted, client.close({ timeout: 20_000 })]);
  assert.deepEqual([await counts, keysOf(server)], [["1", "2"], [["b", "c"]]]);
});

test("several amounts have no count, and are not sent", async (t) => {
  const server = await fakeServer(t, []);
  const { client } = connect(t, server);
  await assert.rejects(client.recordAndCount(null, "a", { amounts: { m: 1, n: 2 } }), { reason: "BAD_PARAMETER" });
  assert.deepEqual(keysOf(server), []);
});

test("the header fits a structured field integer", async (t) => {
  const large = [{ count: "1", remaining: "1000000000000000", reset: null }];
  const server = await fakeServer(t, [respond(200, { applied: "1", duplicate: "0", quotas: large })]);
  const { headers } = await connect(t, server).client.tryAcquire("m", "a", daily);
  assert.deepEqual(headers, { RateLimit: '"default";r=999999999999999' });
});

test("a full quota is a result with headers, and no failure", async (t) => {
  const reset = new Date(quotas[0].reset);
  t.mock.method(Date, "now", () => reset - 29_500);
  const denied = (retry_after_ms) => rejected("ABOVE_MAXIMUM", { quotas: [{ ...quotas[0], retry_after_ms }] });
  const server = await fakeServer(t, [
    respond(200, { applied: "1", duplicate: "0", quotas }),
    denied(1_001),
    denied(null),
  ]);
  const { client } = connect(t, server);
  for (const [allowed, retryAfter, headers] of [
    [true, undefined, { RateLimit: '"default";r=0;t=30' }],
    [false, 1_001, { RateLimit: '"default";r=0;t=2', "Retry-After": "2" }],
    [false, undefined, { RateLimit: '"default";r=0;t=30' }],
  ]) {
    const result = await client.tryAcquire("m", "a", { ...daily, failOpen: true });
    assert.deepEqual(result, { allowed, tightest: 0, count: "10", remaining: "0", reset, retryAfter, headers });
  }
});

test("limits are sent as a list, and none are rejected", async (t) => {
  const server = await fakeServer(t, [respond(200, { applied: "1", duplicate: "0", quotas })]);
  const { client } = connect(t, server);
  const limits = [
    { maximum: "10", last: "1s" },
    { maximum: "99.5", per: "month" },
  ];
  for (const quota of [{ limits }, limits[1]]) {
    await client.tryAcquire("m", "a", { ...quota, timeout: 20_000 });
  }
  for (const quota of [{}, { limits: [] }, { limits, maximum: 0 }]) {
    await assert.rejects(client.tryAcquire("m", "a", quota), { reason: "BAD_QUOTA" });
  }
  const events = [{ limits }, limits[1]].map((quota) => [{ metric: "m", key: "a", ...quota }]);
  assert.deepEqual(
    server.requests.map(({ body }) => body),
    events,
  );
});

test("fails open or closed without a decision", async (t) => {
  t.mock.method(console, "error", () => undefined);
  const server = await fakeServer(t, [hang]);
  const { client } = connect(t, server);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  t.mock.method(clientClock, "setTimeout", globalThis.setTimeout);
  t.mock.method(clientClock, "clearTimeout", globalThis.clearTimeout);
  for (const failOpen of [true, false]) {
    const call = client.tryAcquire("m", "a", { maximum: 1, last: "60s", failOpen, timeout: 20 });
    await server.nextRequest();
    t.mock.timers.tick(20);
    const { allowed, failure } = await call;
    assert.deepEqual([allowed, failure.reason, failure.inDoubt], [failOpen, "DEADLINE", true]);
  }
  assert.deepEqual([client.failedOpen, client.failedClosed], [1, 1]);
});

test("calls fail at once until a probe gets a response", { timeout: 20_000 }, async (t) => {
  const log = t.mock.method(console, "error", () => undefined);
  let reply = respond(503, {});
  const server = await fakeServer(t, [(request) => reply(request)]);
  const { client } = connect(t, server);
  for (let i = 0; i < 3; i++) {
    await client.tryAcquire("m", "a", { ...daily, timeout: 20 });
  }
  const { allowed, failure } = await client.tryAcquire("m", "b", { ...daily, timeout: 1e9, failOpen: true });
  assert.deepEqual([allowed, failure.inDoubt, log.mock.callCount()], [true, false, 1]);
  reply = respond(200, { applied: 1, duplicate: 0, quotas });
  while ((await client.tryAcquire("m", "b", daily)).failure) {
    await new Promise(globalThis.setImmediate);
  }
  assert.equal(server.requests.at(-2).body.delta, "0");
});

test("the client works under fake timers, and after them", { timeout: 20_000 }, async (t) => {
  const { client } = connect(t, await fakeServer(t, [respond(200, { applied: 1, duplicate: 0, quotas })]));
  t.mock.timers.enable();
  t.mock.method(performance, "now", () => 0);
  client.record("m", "a");
  assert.equal((await client.tryAcquire("m", "a", daily)).allowed, true);
  await client.flush();
  t.mock.timers.reset();
  assert.equal(await client.recordAsync("m", "a"), "applied");
});

test("a full server and a closed client fail open, with a rate-limited log", async (t) => {
  const log = t.mock.method(console, "error", () => undefined);
  const { client, failures } = connect(t, await fakeServer(t, [rejected("TOO_MANY_KEYS"), rejected("NAMESPACE_FULL")]));
  for (const reason of ["TOO_MANY_KEYS", "NAMESPACE_FULL", "CLIENT_CLOSED", "CLIENT_CLOSED"]) {
    const { allowed, failure, headers } = await client.tryAcquire("m", "a", { ...daily, failOpen: true });
    assert.deepEqual([allowed, failure.reason, failure.inDoubt, headers], [true, reason, false, {}]);
    if (reason === "NAMESPACE_FULL") {
      await client.close();
    }
  }
  assert.deepEqual([client.failedOpen, log.mock.callCount(), failures], [4, 3, []]);
  assert.match(log.mock.calls[0].arguments[0], /failed open \(TOO_MANY_KEYS\)/);
});

test("a full disk fails open at once, and not in doubt", async (t) => {
  t.mock.method(console, "error", () => undefined);
  const rows = [{ index: 0, outcome: "in_doubt", reason: "DISK_FULL" }];
  const full = respond(507, { reason: "DISK_FULL", message: "full", applied: 0, duplicate: 0, in_doubt: 1, rows });
  const server = await fakeServer(t, [full]);
  const { client } = connect(t, server);
  const { allowed, failure } = await client.tryAcquire("m", "a", { ...daily, failOpen: true });
  assert.deepEqual([allowed, failure.reason, failure.inDoubt, server.requests.length], [true, "DISK_FULL", false, 1]);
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
