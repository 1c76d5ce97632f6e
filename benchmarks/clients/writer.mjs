// The Node.js writer of benchmarks/run failover. Echoes each input line once it is counted.
import { createInterface } from "node:readline";
import { Client } from "../../integrations/node/dist/index.js";

const client = new Client({ servers: process.argv[2] });
for await (const line of createInterface({ input: process.stdin })) {
  const [metric, key] = line.split(" ");
  // A rejection ends the process, which fails the benchmark.
  void client.recordAsync(metric, key).then(() => console.log(line));
}
await client.close();
