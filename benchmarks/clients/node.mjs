// Measures the Node.js client: acknowledged increments per second, and the latency of `record` during an outage.
// Usage: benchmarks/run node HOST:PORT [INCREMENTS]
// Build the client first, with integrations/node/check --tests. The increments go to the namespace `benchmark-node`.
import { once } from "node:events";
import { createServer } from "node:net";
import { setImmediate, setTimeout } from "node:timers/promises";
import { Client } from "../../integrations/node/dist/index.js";

const [servers, increments = 1_000_000] = process.argv.slice(2);
if (servers === undefined || servers.startsWith("-")) {
  console.error("usage: benchmarks/run node HOST:PORT [INCREMENTS]");
  process.exit(2);
}
const namespace = "benchmark-node";
const key = (i) => `key-${i % 10_000}`;

async function measureThroughput(name, ordered) {
  const client = new Client({ servers, namespace, ordered });
  await client.createNamespace(namespace, { metrics: ["clicks"], timeout: 10_000 });
  const total = async () => BigInt((await client.total("clicks", { require_complete: true })).total);
  const before = await total();
  const start = performance.now();
  for (let i = 0; i < Number(increments); i++) {
    while (!client.tryRecord("clicks", key(i))) {
      await setTimeout(1);
    }
    if (i % 1_000 === 0) {
      await setImmediate();
    }
  }
  await client.flush();
  const seconds = (performance.now() - start) / 1_000;
  // Totals are cached for 250 ms.
  await setTimeout(1_000);
  const counted = (await total()) - before;
  if (counted !== BigInt(increments)) {
    throw new Error(`counted: ${counted} (expected: ${increments})`);
  }
  console.log(`${name}: ${Math.round(increments / seconds)} increments/s`);
  await client.close();
}

/** Fills the default buffer while the client retries a port that refuses connections. */
async function measureOutage() {
  const listener = createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address();
  listener.close();
  const client = new Client({ servers: `127.0.0.1:${port}`, onFailure: () => undefined });
  const latencies = new Float64Array(100_000);
  for (let i = 0; i < latencies.length; i++) {
    const start = performance.now();
    client.record("clicks", key(i));
    latencies[i] = performance.now() - start;
    if (i % 50 === 0) {
      await setTimeout(1);
    }
  }
  latencies.sort();
  console.log(`p99 of record during an outage: ${latencies[latencies.length * 0.99].toFixed(4)} ms`);
  await client.close({ timeout: 0 });
}

await measureThroughput("warm-up", false);
await measureThroughput("throughput", false);
await measureThroughput("ordered", true);
await measureOutage();
