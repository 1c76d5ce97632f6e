// Compares 50 concurrent quota checks with ioredis and a Lua script. It writes to the metric `clicks`.
// Usage: node benchmarks/clients/quotas.mjs HOST:PORT REDIS_HOST:PORT [SECONDS] [WARM_UP_SECONDS]
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Client } from "../../integrations/node/dist/index.js";

const [servers, redisServer, seconds = 20, warmUp = 35] = process.argv.slice(2);
if (redisServer === undefined) {
  console.error("usage: quotas.mjs HOST:PORT REDIS_HOST:PORT [SECONDS] [WARM_UP_SECONDS]");
  process.exit(2);
}
// Unlike `import`, `require` searches NODE_PATH.
const { Redis } = createRequire(import.meta.url)("ioredis");
const maximum = 1_000_000_000;

/** Returns the allowed checks per second. */
async function rate(check, duration) {
  const start = performance.now();
  let allowed = 0;
  const caller = async () => {
    while (performance.now() < start + duration * 1_000) {
      if (await check(`key-${Math.floor(Math.random() * 20_000)}`)) {
        allowed++;
      }
    }
  };
  await Promise.all(Array.from({ length: 50 }, caller));
  return Math.round((allowed * 1_000) / (performance.now() - start));
}

const client = new Client({ servers });
const acquire = async (key) => (await client.tryAcquire("clicks", key, { maximum, per: "hour" })).allowed;
await rate(acquire, warmUp);
const ours = await rate(acquire, seconds);
await client.close();

const redis = new Redis(`redis://${redisServer}`);
redis.defineCommand("quota", { numberOfKeys: 1, lua: readFileSync(new URL("quota.lua", import.meta.url), "utf8") });
const evaluate = (key) => redis.quota(key, maximum);
await rate(evaluate, seconds / 4);
const theirs = await rate(evaluate, seconds);
await redis.quit();
console.log(`tallyring / redis: ${(ours / theirs).toFixed(2)} (${ours} / ${theirs} per second)`);
