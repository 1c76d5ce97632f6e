import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "tallyring";
import { clock as clientClock } from "../dist/clock.js";
import { accept, connect, disconnect, fakeServer, hang, keysOf, respond, stoppedServer } from "./fake-server.mjs";

const row = (index, outcome, reason) => ({ index, outcome, reason });
const outcomeOf = (promise) => promise.catch((error) => [error.reason, error.inDoubt]);

test("sends every field without rounding, and does not merge increments", async (t) => {
  const server = await fakeServer(t);
  const { client, failures } = connect(t, server, { namespace: "shop" });
  const labels = { country: "DE", status: 200 };
  client.record("clicks", "a");
  client.record("clicks", "a");
  client.record("bytes", "b", { delta: 2n ** 63n - 1n, time: new Date(0), eventId: "e", user: "ada", labels });
  labels.country = "FR";
  client.record("revenue", "c", { delta: 19.99 });
  await client.flush();
  assert.match(server.requests[0].target, /^\/v1\/namespaces\/shop\/events\?partial=true&sequence=0&age_ms=\d+$/);
  assert.deepEqual(
    server.requests.flatMap((request) => request.body),
    [
      { metric: "clicks", key: "a" },
      { metric: "clicks", key: "a" },
      {
        metric: "bytes",
        key: "b",
        delta: "9223372036854775807",
        time: "1970-01-01T00:00:00.000Z",
        event_id: "e",
        user: "ada",
        labels: { country: "DE", status: 200 },
      },
      { metric: "revenue", key: "c", delta: "19.99" },
    ],
  );
  assert.deepEqual(failures, []);
});

test("an invalid increment fails alone", async (t) => {
  const server = await fakeServer(t);
  const { client, failures } = connect(t, server);
  const circular = {};
  circular.self = circular;
  const cases = [
    [{ delta: NaN }, "BAD_DELTA"],
    [{ delta: 2 ** 53 }, "BAD_DELTA"],
    [{ delta: "" }, "BAD_DELTA"],
    [{ delta: null }, "BAD_DELTA"],
    [{ time: new Date(NaN) }, "BAD_EVENT_TIME"],
    [{ eventId: 1n }, "BAD_EVENT_ID"],
    [{ labels: circular }, "BAD_LABEL"],
    [{ labels: new Map() }, "BAD_LABEL"],
    [{ user: "u".repeat(40_000) }, "MESSAGE_TOO_LARGE"],
    [{ event_id: "misspelled" }, "BAD_PARAMETER"],
    [3, "BAD_PARAMETER"],
  ];
  for (const [options] of cases) {
    client.record("clicks", "bad", options);
  }
  client.record("clicks", undefined);
  client.record("clicks", "good");
  assert.deepEqual(await outcomeOf(client.recordAsync("clicks", "bad", 3)), ["BAD_PARAMETER", false]);
  await client.flush();
  assert.deepEqual(failures, [...cases.map(([, reason]) => ["bad", reason, false]), [undefined, "BAD_KEY", false]]);
  assert.deepEqual(keysOf(server), [["good"]]);
});

test("each increment gets its own outcome", async (t) => {
  const rows = [row(1, "duplicate"), row(2, "rejected", "BAD_KEY"), row(3, "rejected", "METRIC_NOT_FOUND")];
  const { client, failures } = connect(t, await fakeServer(t, [respond(200, { applied: 1, duplicate: 1, rows })]));
  const outcomes = ["a", "b", ""].map((key) => outcomeOf(client.recordAsync("clicks", key, { eventId: "e" })));
  client.record("clikcs", "d");
  assert.deepEqual(await Promise.all(outcomes), ["applied", "duplicate", ["BAD_KEY", false]]);
  assert.deepEqual(failures, [["d", "METRIC_NOT_FOUND", false]]);
});

test("a lost response is retried on the next server with the same id, sequence and body", async (t) => {
  const first = await fakeServer(t, [disconnect]);
  const second = await fakeServer(t, [respond(200, { applied: 0, duplicate: 1, rows: [row(0, "duplicate")] }), accept]);
  const { client } = connect(t, first, { servers: [first.address, second.address] });
  assert.equal(await client.recordAsync("clicks", "a", { eventId: "e" }), "applied");
  await client.recordAsync("clicks", "b");
  const [lost, retried, next] = [...first.requests, ...second.requests];
  assert.deepEqual(retried.body, lost.body);
  const [id] = lost.identity;
  assert.deepEqual(
    [lost.identity, retried.identity, next.identity],
    [
      [id, 0],
      [id, 0],
      [id, 1],
    ],
  );
});

test("a retry waits for retry-after, and has the new age", async (t) => {
  const server = await fakeServer(t, [respond(429, { reason: "OVERLOADED" }, { "retry-after": "1" }), accept]);
  const { client } = connect(t, server);
  assert.equal(await client.recordAsync("clicks", "a"), "applied");
  assert.deepEqual(
    server.requests.map((request) => request.age >= 1_000),
    [false, true],
  );
});

test("an unavailable range delays only its own increments", async (t) => {
  const moving = respond(503, { applied: 1, rows: [row(1, "left_out", "RANGE_IN_HANDOFF")] }, { "retry-after": "60" });
  const server = await fakeServer(t, [moving, accept]);
  const { client } = connect(t, server);
  const counted = client.recordAsync("clicks", "a");
  client.record("clicks", "b");
  assert.equal(await counted, "applied");
  assert.equal(await client.recordAsync("clicks", "c", { timeout: 30_000 }), "applied");
  // The next sequence of the same id would supersede the unfinished batch.
  assert.equal(new Set(server.requests.map(({ identity: [id] }) => id)).size, 2);
});

test("at the deadline, an increment is in doubt only if an attempt can have counted it", async (t) => {
  const rows = [row(1, "left_out"), row(2, "in_doubt"), row(3, "rejected", "BELOW_MINIMUM")];
  const cases = [
    [await stoppedServer(t), [["a", "DEADLINE", false]]],
    [
      await fakeServer(t, [respond(429, { reason: "OVERLOADED" }, { "retry-after": "60" })]),
      [["a", "DEADLINE", false]],
    ],
    [await fakeServer(t, [respond(503, { applied: 0 }, { "retry-after": "60" })]), [["a", "DEADLINE", false]]],
    [await fakeServer(t, [respond(502, "<html>")]), [["a", "DEADLINE", true]]],
    [await fakeServer(t, [respond(200, {})]), [["a", "DEADLINE", true]]],
    [await fakeServer(t, [respond(200, { applied: 0 })]), [["a", "INTERNAL", true]]],
    [await fakeServer(t, [hang]), [["a", "DEADLINE", true]]],
    [
      await fakeServer(t, [respond(503, { applied: 1, rows }, { "retry-after": "60" })]),
      [
        ["b", "DEADLINE", false],
        ["c", "DEADLINE", true],
        ["d", "BELOW_MINIMUM", false],
      ],
    ],
  ];
  await Promise.all(
    cases.map(async ([server, expected]) => {
      const { client, failures } = connect(t, server, { deadline: 1_500 });
      for (const key of expected.length === 1 ? "a" : "abcd") {
        client.record("clicks", key);
      }
      await client.flush();
      assert.deepEqual(failures, expected);
    }),
  );
});

test("an increment that a response does not account for is retried", async (t) => {
  const rows = [row(0, "rejected", "BAD_KEY")];
  const server = await fakeServer(t, [respond(503, { rows }), respond(200, { applied: 1, rows })]);
  const { client } = connect(t, server);
  client.record("clicks", "");
  assert.equal(await client.recordAsync("clicks", "a"), "applied");
  assert.equal(server.requests.length, 2);
});

test("a final error fails the batch, and keeps an earlier doubt", async (t) => {
  const { client } = connect(t, await fakeServer(t, [disconnect, respond(401, { reason: "UNKNOWN_CALLER" })]));
  assert.deepEqual(await outcomeOf(client.recordAsync("clicks", "a")), ["UNKNOWN_CALLER", true]);
  assert.deepEqual(await outcomeOf(client.recordAsync("clicks", "b")), ["UNKNOWN_CALLER", false]);
});

test("a batch is limited in time, increments and size", async (t) => {
  let now = performance.now();
  const clock = t.mock.method(clientClock, "now", () => now);
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  client.record("clicks", "early");
  now += 100;
  for (let i = 0; i < 5_001; i++) {
    client.record("clicks", "many");
  }
  now += 100;
  for (let i = 0; i < 40; i++) {
    client.record("clicks", "large", { user: "é".repeat(30_000) });
  }
  clock.mock.restore();
  await client.flush();
  const sizes = keysOf(server).map((keys) => `${keys[0]} ${keys.length}`);
  assert.deepEqual(sizes.sort(), ["early 1", "large 10", "large 15", "large 15", "many 1", "many 5000"]);
});

test("a body that is too large for a proxy is split, in order", async (t) => {
  const counted = [];
  const proxy = (request) => {
    const keys = request.body.map((event) => event.key);
    return keys.length > 2 || keys.includes("huge")
      ? { status: 413, body: "" }
      : counted.push(...keys) && accept(request);
  };
  const server = await fakeServer(t, [proxy]);
  const { client, failures } = connect(t, server);
  ["a", "b", "c", "huge", "d"].forEach((key) => client.record("level", key, { value: 1 }));
  await client.flush();
  assert.deepEqual([counted, failures], [["a", "b", "c", "d"], [["huge", "HTTP_413", false]]]);
  assert.equal(new Set(server.requests.map(({ identity }) => String(identity))).size, server.requests.length);
});

test("a request that may have counted is not split", async (t) => {
  const { client, failures } = connect(t, await fakeServer(t, [disconnect, respond(413, ""), accept]));
  ["a", "b"].forEach((key) => client.record("clicks", key));
  await client.flush();
  assert.deepEqual(
    failures,
    ["a", "b"].map((key) => [key, "HTTP_413", true]),
  );
});

test("a full buffer drops new increments until it drains", async (t) => {
  const server = await fakeServer(t);
  const { client, failures } = connect(t, server, { maxBuffered: 1 });
  assert.deepEqual([client.tryRecord("clicks", "a"), client.tryRecord("clicks", "b")], [true, false]);
  client.record("clicks", "c");
  assert.deepEqual(await outcomeOf(client.recordAsync("clicks", "d")), ["BUFFER_FULL", false]);
  await client.flush();
  await client.recordAsync("clicks", "e").then(() => client.recordAsync("clicks", "f"));
  assert.deepEqual(failures, [["c", "BUFFER_FULL", false]]);
  assert.deepEqual(keysOf(server), [["a"], ["e"], ["f"]]);
});

test("an abort ends the wait, and close then reports the increment", async (t) => {
  const server = await fakeServer(t, [hang]);
  const { client, failures } = connect(t, server);
  await assert.rejects(client.recordAsync("clicks", "never", { signal: AbortSignal.abort() }), { name: "AbortError" });
  const controller = new AbortController();
  const waits = [
    client.recordAsync("clicks", "a", { signal: controller.signal }),
    client.flush({ signal: controller.signal }),
  ];
  await server.nextRequest();
  controller.abort();
  await Promise.all(waits.map((promise) => assert.rejects(promise, { name: "AbortError" })));
  await assert.rejects(client.flush({ timeout: 1 }), { reason: "DEADLINE" });
  await client.close({ signal: controller.signal });
  client.record("clicks", "b");
  assert.deepEqual(failures, [
    ["a", "CLIENT_CLOSED", true],
    ["b", "CLIENT_CLOSED", false],
  ]);
});

test("a handler that throws, rejects or records leaves a rate-limited log", async (t) => {
  const log = t.mock.method(console, "error", () => undefined);
  const server = await fakeServer(t);
  const throwing = () => {
    throw new Error("bug");
  };
  const line =
    'tallyring: increment of "clicks" for "a" not counted (BAD_DELTA): delta: NaN (expected: a number below 2^53, a bigint or a decimal string)';
  let client;
  for (const [onFailure, suffix] of [
    [undefined, ""],
    [throwing, "; onFailure threw Error: bug"],
    [async () => throwing(), "; onFailure threw Error: bug"],
    [({ metric, key, ...options }) => client.record(metric, key, options), ""],
  ]) {
    log.mock.resetCalls();
    client = connect(t, server, { onFailure }).client;
    for (const key of "abc") {
      client.record("clicks", key, { delta: NaN });
    }
    assert.equal(await client.recordAsync("clicks", "d"), "applied");
    await client.close();
    assert.deepEqual(
      log.mock.calls.map((call) => call.arguments[0]),
      [line + suffix, "tallyring: 2 more increments not counted (BAD_DELTA)"],
    );
  }
});

test("the constructor rejects invalid options", () => {
  const servers = "127.0.0.1:7070";
  for (const options of [
    servers,
    { deadline: NaN },
    { linger: 101 },
    { servers: [] },
    { servers: `http://${servers}`, ca: "ca.pem" },
  ]) {
    assert.throws(() => new Client(options), { reason: "BAD_PARAMETER" });
  }
});

for (const [status, body] of [
  [522, "error code: 522"],
  [501, "<html>"],
  [507, "<html>"],
  [530, { reason: "Origin unreachable", message: "try again" }],
  [522, { reason: "TIMEOUT", message: "origin" }],
  [202, "<html>"],
  [200, { rows: [] }],
  [200, { maintenance: true }],
  [200, { applied: { valueOf: 1, toString: 1 } }],
]) {
  test(`a proxy's ${status} with ${JSON.stringify(body)} is retried`, async (t) => {
    const server = await fakeServer(t, [respond(status, body), accept]);
    assert.equal(await connect(t, server).client.recordAsync("clicks", "a"), "applied");
    assert.deepEqual(server.requests[1].identity, server.requests[0].identity);
  });
}

test("a permanent server error of Tallyring is not retried", async (t) => {
  const server = await fakeServer(t, [respond(507, { reason: "NAMESPACE_FULL", message: "full" }), accept]);
  const { client } = connect(t, server);
  await assert.rejects(client.recordAsync("clicks", "a"), { reason: "NAMESPACE_FULL", inDoubt: false });
});

test("an unexpected exception after an attempt fails its batch, and no other", async (t) => {
  const server = await fakeServer(t, [respond(200, { applied: 1, rows: [null] }), accept]);
  const { client } = connect(t, server);
  await assert.rejects(client.recordAsync("clicks", "a"), { reason: "INTERNAL", inDoubt: true });
  assert.equal(await client.recordAsync("clicks", "b"), "applied");
});

test("an unexpected exception in the timer fails the buffered increments", async (t) => {
  const { client } = connect(t, await fakeServer(t));
  const first = client.recordAsync("clicks", "a");
  const { min } = Math;
  t.mock.method(Math, "min", (...values) => {
    if (new Error().stack.includes("#dispatch")) {
      throw new RangeError("injected");
    }
    return min(...values);
  });
  await assert.rejects(first, { reason: "INTERNAL", inDoubt: false, message: /injected/ });
  t.mock.restoreAll();
  assert.equal(await client.recordAsync("clicks", "b"), "applied");
});

test("a new cluster is logged", async (t) => {
  const log = t.mock.method(console, "error", () => undefined);
  const from = (cluster) => respond(200, { applied: 1 }, { "tallyring-cluster-id": cluster });
  const { client } = connect(t, await fakeServer(t, [from("first"), from("first"), from("second")]));
  for (const key of ["a", "b", "c"]) {
    await client.recordAsync("clicks", key);
  }
  assert.equal(log.mock.callCount(), 1);
  assert.match(log.mock.calls[0].arguments[0], /the id second, which replaces first/);
});
