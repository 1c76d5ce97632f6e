import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { describe, test } from "node:test";
import { promisify } from "node:util";
import { accept, complete, fakeServer, hang, keysOf, respond, stoppedServer } from "./fake-server.mjs";

const PRINT = "(increment, error) => console.log(increment.key, error.reason, error.inDoubt)";

function node(args) {
  // The timeout is below the client's deadline, so a process that the client keeps alive fails.
  return promisify(execFile)(process.execPath, args, { cwd: new URL("..", import.meta.url), timeout: 60_000 });
}

function run(server, options, program) {
  const setup = `import { Client } from "tallyring"; const client = new Client({ servers: "${server.address}", ${options} });`;
  return node(["--input-type=module", "--eval", setup + program]);
}

describe("process exit", { concurrency: true }, () => {
  test("flushes when the event loop drains, and exits as soon as that is done", async (t) => {
    const server = await fakeServer(t, [respond(503, {}), accept]);
    const output = await run(server, "exitTimeout: 600_000", 'client.record("clicks", "a");');
    assert.deepEqual(output, { stdout: "", stderr: "" });
    assert.deepEqual(keysOf(server), [["a"], ["a"]]);
  });

  test("a request in flight does not extend the exit timeout", async (t) => {
    const program = `
      client.record("clicks", "a");
      await client.flush({ timeout: 500 }).catch(() => {});
      process.once("beforeExit", () => console.log(process.getActiveResourcesInfo().includes("TCPSocketWrap")));`;
    const server = await fakeServer(t, [hang]);
    const { stdout } = await run(server, `exitTimeout: 1_000, onFailure: ${PRINT}`, program);
    assert.equal(stdout, "false\na CLIENT_CLOSED true\n");
  });

  test("a handler that records again cannot prevent the exit", async (t) => {
    const options =
      'exitTimeout: 50, onFailure: ({ key }) => { console.log(key); client.record("clicks", key + "+"); }';
    const output = await run(await stoppedServer(t), options, 'client.record("clicks", "a");');
    assert.equal(output.stdout, "a\na+\n");
    assert.match(output.stderr, /^tallyring: increment of "clicks" for "a\+\+" not counted \(CLIENT_CLOSED\).*\n$/);
  });

  test("process.exit reports buffered increments, awaited or not", async (t) => {
    const program = 'client.record("clicks", "a"); client.recordAsync("clicks", "b"); process.exit();';
    const { stdout } = await run(await stoppedServer(t), `onFailure: ${PRINT}`, program);
    assert.equal(stdout, "a CLIENT_CLOSED false\nb CLIENT_CLOSED false\n");
  });

  test("without a handler, standard error accounts for every increment", async (t) => {
    const program = `
      for (let i = 0; i < 1000; i++) client.record("clicks", "a");
      process.on("exit", () => ["b", "c"].forEach((key) => client.record("clicks", key)));
      process.exit();`;
    const { stderr } = await run(await stoppedServer(t), "", program);
    assert.deepEqual(stderr.split("\n"), [
      'tallyring: increment of "clicks" for "a" not counted (CLIENT_CLOSED): the process exited before the server acknowledged the increment',
      "tallyring: 999 more increments not counted (CLIENT_CLOSED)",
      'tallyring: increment of "clicks" for "b" not counted (CLIENT_CLOSED): the client is closed, or the process is exiting',
      'tallyring: increment of "clicks" for "c" not counted (CLIENT_CLOSED): the client is closed, or the process is exiting',
      "",
    ]);
  });

  test("awaited calls keep the process alive through retries", async (t) => {
    const server = await fakeServer(t, [
      respond(503, {}),
      accept,
      respond(503, {}),
      respond(200, { count: "1", ...complete }),
    ]);
    const program = 'console.log(await client.recordAsync("clicks", "a"), (await client.count("clicks", "a")).count);';
    assert.equal((await run(server, "exitTimeout: 0", program)).stdout, "applied 1\n");
  });

  test("the scenario driver runs commands, and exits with its input open", async (t) => {
    const server = await fakeServer(t);
    const driver = node(["test/driver.mjs", server.address, "default", "120000", "10", "0", "60000"]);
    driver.child.stdin.write("nested\tclicks\ta\t1\t\nflush\nping\nrecord\tclicks\tb\t1\t\nexit\n");
    assert.equal((await driver).stdout, "ready\ncounted\ta-inner\ncounted\ta\nflushed\npong\n");
    assert.deepEqual(keysOf(server), [["a"], ["a-inner"], ["b"]]);
  });
});
