// Runs the commands of the system test's client scenarios, one per line of standard input.
// Arguments: SERVER NAMESPACE DEADLINE_MS MAX_BUFFERED MAX_BLOCK_MS EXIT_TIMEOUT_MS
import dns from "node:dns";
import { createInterface } from "node:readline";
import { Client } from "tallyring";

// MAX_BLOCK_MS is unused, because this client never blocks.
const [servers, namespace, deadline, maxBuffered, , exitTimeout] = process.argv.slice(2);

// Every host name of the scenarios stands for this machine.
const { lookup } = dns;
dns.lookup = (_, options, callback) => lookup("127.0.0.1", options, callback);

const print = (...fields) => console.log(fields.join("\t"));
const printFailure = (key, error) => print(error.inDoubt ? "in_doubt" : "failed", key, error.reason);

const client = new Client({
  servers,
  namespace,
  deadline: Number(deadline),
  maxBuffered: Number(maxBuffered),
  exitTimeout: Number(exitTimeout),
  onFailure: process.env.DRIVER_NO_HANDLER === "1" ? undefined : ({ key }, error) => printFailure(key, error),
});

const awaited = new Set();

function recordAndPrint(metric, key, options, onCounted) {
  const printed = client.recordAsync(metric, key, options).then(
    async (outcome) => {
      await onCounted?.();
      print(outcome === "applied" ? "counted" : "duplicate", key);
    },
    (error) => printFailure(key, error),
  );
  awaited.add(printed);
  return printed.then(() => awaited.delete(printed));
}

async function connect(address, key) {
  let other;
  try {
    other = new Client({ servers: address, namespace });
  } catch {
    print("invalid", key);
    return;
  }
  await other.recordAsync("clicks", key);
  await other.topK("clicks");
  await other.close();
  print("connected", key);
}

async function catalog() {
  await client.updateNamespace(namespace, { attributes: ["category", "in_stock"] });
  const { applied, stale } = await client.setAttributes([
    { key: "lamp", attributes: { category: "home/a,b", in_stock: true }, version: 2n },
    { key: "lamp", attributes: { category: "toys" }, version: 1 },
    { key: "desk", attributes: { category: ["home", "sale"], in_stock: true } },
    { key: "mug", attributes: { category: "home", in_stock: true } },
    { key: "mug", attributes: { in_stock: null } },
  ]);
  print("set", applied, stale);
  await client
    .setAttributes({ key: "mug", attributes: { color: "red" } })
    .catch((error) => printFailure("color", error));
  const page = await client.topK("clicks", { where: ["in_stock=true", "category under home"], show: "category" });
  page.items.forEach(({ id, attributes }) => print("page", id, ...[attributes.category].flat()));
  const groups = await client.topK("clicks", { by: "category:1" });
  groups.rows.forEach(({ value, count }) => print("group", value, count));
  const ranks = await client.ranks("clicks", ["lamp"], { within: "category", levels: "all" });
  ranks.items[0].within.forEach(({ value, rank, total }) => print("badge", value, rank, total));
  const counts = await client.counts("clicks", ["mug", "pen", "desk"]);
  counts.items.forEach(({ key, count }) => print("count", key, count));
}

print("ready");
for await (const line of createInterface({ input: process.stdin })) {
  const [command, metric, key, delta, eventId] = line.split("\t");
  const options = { delta, eventId: eventId || undefined };
  if (command === "record") {
    client.record(metric, key, options);
  } else if (command === "try") {
    if (!client.tryRecord(metric, key, options)) {
      print("dropped", key);
    }
  } else if (command === "await") {
    recordAndPrint(metric, key, options);
  } else if (command === "acquire") {
    const [maximum, timeout] = line.split("\t").slice(3).map(Number);
    await client.tryAcquire(metric, key, { maximum, per: "all", timeout }).then(
      (result) => print(result.allowed ? "allowed" : "denied", key, result.count, result.remaining),
      (error) => printFailure(key, error),
    );
  } else if (command === "next") {
    await client.recordAndCount(metric, key, options).then(
      (count) => print("next", key, count),
      (error) => printFailure(key, error),
    );
  } else if (command === "value") {
    client.record(metric, key, { value: delta });
  } else if (command === "amounts") {
    client.record(null, key, { amounts: { clicks: 1, [metric]: delta }, eventId });
  } else if (command === "nested") {
    recordAndPrint(metric, key, options, () => recordAndPrint(metric, `${key}-inner`, { delta }));
  } else if (command === "flush") {
    await Promise.all([client.flush(), ...awaited]);
    print("flushed");
  } else if (command === "catalog") {
    await catalog();
  } else if (command === "connect") {
    await connect(line.split("\t")[1], key);
  } else if (command === "top") {
    // The result of a span is never reused, so each call reaches a server.
    await client.topK(metric, { last: "1h" }).then(
      () => print("top", key),
      (error) => printFailure(key, error),
    );
  } else if (command === "ping") {
    print("pong");
  } else if (command === "count") {
    await client.count(metric, key).then(
      ({ count }) => print("count", key, count),
      (error) => printFailure(key, error),
    );
  } else if (command === "exit") {
    break;
  } else {
    throw new Error(`unknown command: ${line}`);
  }
}
process.stdin.destroy();
