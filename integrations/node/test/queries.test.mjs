import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createRequire } from "node:module";
import net from "node:net";
import { test } from "node:test";
import { TallyringError } from "tallyring";
import { complete, connect, fakeServer, hang, respond } from "./fake-server.mjs";

test("require and import share their classes where Node.js can require an ES module", async () => {
  const required = createRequire(import.meta.url)("tallyring");
  assert.equal(required.TallyringError === TallyringError, Boolean(process.features.require_module));
});

test("shed queries are retried only within a budget", async (t) => {
  const server = await fakeServer(t, [respond(429, { reason: "OVERLOADED", limit: "load" })]);
  const { client } = connect(t, server);
  const calls = Array.from({ length: 50 }, () => assert.rejects(client.total("m"), { reason: "OVERLOADED" }));
  await Promise.all(calls);
  assert.equal(server.requests.length, 150);
});

test("each method requests its route, with exact numbers", async (t) => {
  const server = await fakeServer(t, [respond(200, { count: "9223372036854775807", ...complete })]);
  const { client } = connect(t, server);
  assert.deepEqual(await client.count("m", "../a b+c"), { count: "9223372036854775807", ...complete });
  await client.topK("m", { k: 3, where: ["a=1", "b=2"], score: "1*a+2*b", timeout: 60_000 });
  await client.rank("m", "a", { at: new Date(0) });
  await client.ranking("m", { page_token: undefined });
  await client.series("m", { key: "a", step: "day" });
  await client.total("m", { by: "country" });
  await client.trending("m");
  await client.anomalies("m", { key: "a", min_score: 5 });
  await client.cohorts("m");
  await client.funnel(["a", "b"]);
  await client.query({ metric: "m", key: ["a", "b"] });
  await client.createNamespace("shop", { metrics: ["m"] });
  await client.createMetric("stock", { minimum: -5n });
  const metric = "/v1/namespaces/default/metrics/m";
  assert.deepEqual(
    server.requests.map(({ target, body }) => (body ? [target, body] : target)),
    [
      `${metric}/counts?numbers=text&key=..%2Fa%20b%2Bc`,
      `${metric}/top-k?numbers=text&k=3&where=a%3D1&where=b%3D2&score=1*a%2B2*b`,
      `${metric}/ranks?numbers=text&at=1970-01-01T00%3A00%3A00.000Z&key=a`,
      `${metric}/ranking?numbers=text`,
      `${metric}/series?numbers=text&key=a&step=day`,
      `${metric}/total?numbers=text&by=country`,
      `${metric}/trending?numbers=text`,
      `${metric}/anomalies?numbers=text&key=a&min_score=5`,
      `${metric}/cohorts?numbers=text`,
      ["/v1/namespaces/default/query?numbers=text", { steps: ["a", "b"] }],
      ["/v1/namespaces/default/query?numbers=text", { metric: "m", key: ["a", "b"] }],
      ["/v1/namespaces", { metrics: ["m"], name: "shop" }],
      ["/v1/namespaces/default/metrics", { minimum: -5, name: "stock" }],
    ],
  );
});

test("an empty list of keys ranks nothing, and a long one is sent in a body", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  const key = Array.from({ length: 1_000 }, (_, i) => `friend-${i}`);
  for (const method of ["topK", "ranking"]) {
    assert.deepEqual((await client[method]("m", { key: [] })).items, []);
    await client[method]("m", { key });
  }
  await assert.rejects(client.series("m", { key: [] }), { reason: "BAD_PARAMETER" });
  assert.deepEqual(
    server.requests.map(({ body }) => body),
    [
      { metric: "m", key, by: "key", k: 1_000 },
      { metric: "m", key, page_size: 100 },
    ],
  );
});

test("the ranks of any number of keys are one query", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  assert.deepEqual(await client.ranks("m", []), { items: [] });
  await client.ranks("m", ["a,b"], { ties: "equal" });
  assert.deepEqual(
    server.requests.map(({ body }) => body),
    [{ metric: "m", ranks_of: ["a,b"], ties: "equal" }],
  );
});

test("many excluded keys, and the rank of a label value, are general queries", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  const except = Array.from({ length: 1_000 }, (_, i) => `player-${i}`);
  await client.topK("m", { except });
  await client.rank("m", "a", { except });
  await client.rankOfValue("m", "team", "gold");
  assert.deepEqual(
    server.requests.map(({ body }) => body),
    [
      { metric: "m", except, by: "key", k: 10 },
      { metric: "m", except, rank_of: "a" },
      { metric: "m", by: "team", value: "gold" },
    ],
  );
});

test("every long query is a general query with the defaults of its route", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  const except = Array.from({ length: 500 }, (_, i) => `00000000-0000-4000-8000-${i}`);
  await client.total("m", { except, by: "team" });
  await client.total("m", { except, by: "weekday" });
  await client.series("m", { except });
  await client.series("m", { except, step: "week" });
  await client.trending("m", { except });
  await client.anomalies("m", { except });
  await client.cohorts("m", { except });
  assert.deepEqual(
    server.requests.map(({ body }) => body),
    [
      { by: "team", k: 1_000 },
      { by: "weekday" },
      { step: "auto", last: "1d" },
      { step: "week" },
      { trending: true },
      { anomalies: true },
      { cohorts: true, step: "month" },
    ].map((query) => ({ ...query, metric: "m", except })),
  );
});

test("a set is a list, and a value without a meaningful text is a TypeError", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  await client.topK("m", { except: new Set(["mal", "a,b"]) });
  await client.ranks("m", new Set(["bob"]));
  for (const except of [
    { mal: true },
    [{ id: "mal" }],
    [null],
    new Map([["mal", 1]]),
    NaN,
    globalThis.Buffer.from("mal"),
  ]) {
    await assert.rejects(client.topK("m", { except }), TypeError);
    await assert.rejects(client.query({ except }), TypeError);
  }
  assert.deepEqual(
    server.requests.map(({ target, body }) => body ?? target.split("?")[1]),
    ["numbers=text&except=mal&except=a%2Cb", { metric: "m", ranks_of: ["bob"] }],
  );
});

test("a proxy's JSON is no result", async (t) => {
  const server = await fakeServer(t, [respond(200, { status: "maintenance" }), respond(200, complete)]);
  assert.deepEqual(await connect(t, server).client.total("m"), complete);
});

test("the CommonJS build sends requests", async (t) => {
  const { Client } = createRequire(import.meta.url)("../dist/cjs/index.js");
  const server = await fakeServer(t, [respond(200, { total: "7", ...complete })]);
  assert.deepEqual(await new Client({ servers: server.address }).total("m"), { total: "7", ...complete });
});

const oneLoopbackAddress = process.platform !== "linux" && "needs 127.0.0.2";

test("a retry starts with the next address of a name", { skip: oneLoopbackAddress }, async (t) => {
  const server = await fakeServer(t, [respond(200, { total: "7", ...complete })]);
  const port = Number(server.address.split(":")[1]);
  const broken = net.createServer((socket) => socket.once("data", () => socket.destroy()));
  await once(broken.listen(port, "127.0.0.2"), "listening");
  t.after(() => broken.close());
  const addresses = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
  t.mock.method(dns, "lookup", (name, options, callback) => process.nextTick(callback, null, addresses));

  const { client } = connect(t, { address: `localhost:${port}` });
  assert.deepEqual(await client.total("m", { timeout: 20_000 }), { total: "7", ...complete });
});

test("a query is retried only after a retryable error", async (t) => {
  const server = await fakeServer(t, [respond(503, {}), respond(400, { reason: "BAD_K", message: "k: 0" })]);
  await assert.rejects(connect(t, server).client.topK("m"), {
    name: "TallyringError",
    reason: "BAD_K",
    message: "k: 0",
  });
  assert.equal(server.requests.length, 2);
});

test("a signal or a timeout cancels a query", async (t) => {
  const server = await fakeServer(t, [hang]);
  const { client } = connect(t, server);
  const controller = new AbortController();
  const query = client.topK("m", { signal: controller.signal });
  await server.nextRequest();
  const disconnected = new Promise((resolve) => server.requests[0].socket.on("close", resolve));
  controller.abort();
  await assert.rejects(query, { name: "AbortError" });
  await disconnected;
  await assert.rejects(client.topK("m", { timeout: 1 }), { reason: "DEADLINE" });
});

const withMaxAge = (millis) =>
  respond(200, { total: "7", ...complete }, { "cache-control": `no-cache, max-age-ms=${millis}` });

test("equal queries get copies of one result within its max age", { timeout: 20_000 }, async (t) => {
  const server = await fakeServer(t, [withMaxAge(999)]);
  const { client } = connect(t, server);
  // A stalled machine may let a result expire.
  for (let calls = 0; server.requests.length + 2 > calls; calls++) {
    const result = await client.total("m");
    assert.equal(result.total, "7");
    result.total = "changed";
  }
  const requests = server.requests.length;
  await client.total("other");
  assert.equal(server.requests.length, requests + 1);
  await client.close();
  await assert.rejects(client.total("other"), TallyringError);
});

test("an expired result is fetched again, and a failure is not shared", async (t) => {
  const server = await fakeServer(t, [withMaxAge(0), respond(400, { reason: "BAD_K" }), withMaxAge(0)]);
  const { client } = connect(t, server);
  await client.total("m");
  const results = await Promise.allSettled([client.total("m"), client.total("m"), client.total("m")]);
  assert.deepEqual(results.map(({ status }) => status).sort(), ["fulfilled", "fulfilled", "rejected"]);
});
