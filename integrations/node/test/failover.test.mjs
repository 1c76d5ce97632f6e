import assert from "node:assert/strict";
import { test } from "node:test";
import { accept, connect, disconnect, fakeServer, hang, respond } from "./fake-server.mjs";

const CLUSTER = "tallyring-cluster-id";
const withoutProbes = (server) => server.requests.filter(({ target }) => target !== "/healthz");

test("slow responses do not hold small batches back", async (t) => {
  const slow = await fakeServer(t, [hang]);
  const { client } = connect(t, slow);
  const keys = [..."abcdefghij"];
  for (const key of keys) {
    client.record("clicks", key);
    await slow.nextRequest();
  }
  assert.deepEqual(
    slow.requests.map(({ body, socket }) => [body[0].key, socket.destroyed]),
    keys.map((key) => [key, false]),
  );
});

test("a write leaves a frozen server, and does not return", async (t) => {
  const frozen = await fakeServer(t, [hang]);
  const other = await fakeServer(t, [accept, respond(503, {}), accept]);
  const { client, failures } = connect(t, { address: [frozen.address, other.address] });
  client.record("clicks", "a");
  await client.flush();
  const [first, ...later] = withoutProbes(frozen);
  assert.deepEqual(
    withoutProbes(other).map(({ identity }) => identity),
    [first.identity, first.identity],
  );
  assert.deepEqual([later, failures], [[], []]);
});

test("a write leaves a server that is cut off from shards", async (t) => {
  const isolated = await fakeServer(t, [hang, respond(200, { ranges_included: 3, ranges_total: 8 })]);
  const other = await fakeServer(t, [accept]);
  const { client, failures } = connect(t, { address: [isolated.address, other.address] });
  client.record("clicks", "a");
  await client.flush();
  assert.equal(other.requests[0].target, "/healthz");
  assert.deepEqual([withoutProbes(other).length, failures], [1, []]);
});

for (const [condition, probe] of Object.entries({ "its server responds": accept, "all servers stall": hang })) {
  test(`a slow query stays if ${condition}`, async (t) => {
    const finish = () => void slow.requests[0].socket.end('HTTP/1.1 200 OK\r\n\r\n{"ranges_total":7}');
    const slow = await fakeServer(t, [hang, probe, finish]);
    const other = await fakeServer(t, [probe]);
    const { client } = connect(t, { address: [slow.address, other.address] });
    assert.deepEqual(await client.total("clicks"), { ranges_total: 7 });
    assert.deepEqual(withoutProbes(other), []);
  });
}

test("the query after an incomplete result uses the next server", async (t) => {
  const partial = await fakeServer(t, [respond(200, { ranges_included: 5, ranges_total: 8 })]);
  const complete = await fakeServer(t, [respond(200, { ranges_included: 8, ranges_total: 8 })]);
  const { client } = connect(t, { address: [partial.address, complete.address] });
  for (const expected of [5, 8, 8]) {
    assert.equal((await client.total("clicks")).ranges_included, expected);
  }
});

test("only a retry that may have counted names its cluster", async (t) => {
  const reject = (status, id) => respond(status, { applied: 0, reason: "SESSION_EXPIRED" }, { [CLUSTER]: id });
  const server = await fakeServer(t, [reject(429, "a"), disconnect, reject(400, "b"), disconnect, reject(400, "c")]);
  const { client, failures } = connect(t, server);
  client.record("clicks", "k");
  await client.flush();
  await assert.rejects(client.recordAndCount("clicks", "k"), { inDoubt: true });
  assert.deepEqual(failures, [["k", "SESSION_EXPIRED", true]]);
  assert.deepEqual(
    server.requests.map(({ headers }) => headers[CLUSTER]),
    [undefined, undefined, "a", undefined, "b"],
  );
});
