import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, disconnect, fakeServer, keysOf, respond } from "./fake-server.mjs";

const update = { key: "a", attributes: { name: "A" } };
const apply = ({ body }) => ({ body: { applied: body.length, stale: 0 } });

test("updates are split, and their outcomes are numbered across requests", async (t) => {
  const rows = (start) => [
    { index: start, outcome: "stale" },
    { index: start + 2, outcome: "rejected" },
  ];
  const server = await fakeServer(t, [apply, respond(200, { applied: 1, stale: 1, rejected: 1, rows: rows(0) })]);
  const keys = Array.from({ length: 10_003 }, (_, index) => String(index));
  async function* updates() {
    yield* keys.map((key) => ({ ...update, key }));
  }
  const result = await connect(t, server).client.setAttributes(updates(), { partial: true });
  assert.deepEqual(result, { applied: 10_001, stale: 1, rejected: 1, rows: rows(10_000) });
  assert.deepEqual(keysOf(server).flat(), keys);
  assert.equal(server.requests[1].target, "/v1/namespaces/default/attributes?partial=true");
});

test("a request of updates stays below 1 MiB", async (t) => {
  const server = await fakeServer(t, [apply]);
  const updates = Array(1_100).fill({ key: "a", attributes: { name: "é".repeat(500) } });
  assert.equal((await connect(t, server).client.setAttributes(updates)).applied, 1_100);
  assert.ok(server.requests.every(({ headers }) => Number(headers["content-length"]) < 2 ** 20));
});

test("an update is retried unchanged, and only null removes a value", async (t) => {
  const server = await fakeServer(t, [disconnect, apply]);
  const { client } = connect(t, server);
  const attributes = { seller: null, name: undefined, tags: new Set(["a"]), minimum: "007" };
  await client.setAttributes({ key: "a", attributes, version: 2n ** 60n });
  const body = [{ key: "a", attributes: { seller: null, tags: ["a"], minimum: "007" }, version: String(2n ** 60n) }];
  for (const name of [NaN, Infinity, 2 ** 60, new Date(NaN)]) {
    await assert.rejects(client.setAttributes({ key: "a", attributes: { name } }), TypeError);
  }
  assert.deepEqual(
    server.requests.map((request) => request.body),
    [body, body],
  );
});

test("a rejected update ends the call without a retry", async (t) => {
  const full = { reason: "NAMESPACE_FULL", message: "updates[3]: full", applied: 0, stale: 0 };
  const server = await fakeServer(t, [apply, respond(429, full), apply]);
  await assert.rejects(connect(t, server).client.setAttributes(Array(20_001).fill(update)), {
    reason: "NAMESPACE_FULL",
    message: /first 10000 updates/,
    inDoubt: false,
  });
  assert.equal(server.requests.length, 2);
});

test("updates that time out are in doubt", async (t) => {
  const { client } = connect(t, await fakeServer(t, [disconnect]));
  await assert.rejects(client.setAttributes(update, { timeout: 10 }), { reason: "DEADLINE", inDoubt: true });
});

test("no updates and no keys need no request", async (t) => {
  const server = await fakeServer(t);
  const { client } = connect(t, server);
  assert.equal((await client.setAttributes([])).applied, 0);
  assert.deepEqual(await client.counts("m", []), { items: [] });
  assert.deepEqual(server.requests, []);
});
