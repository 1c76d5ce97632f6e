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

  /** A busy service, which buffers an increment and then gets a signal. */
  const signalled = (signal = "SIGTERM") =>
    `globalThis.service = setInterval(() => {}, 1_000); client.record("clicks", "a"); process.kill(process.pid, "${signal}");`;
  const killed = (signal, stdout = "") => ({ killed: false, signal, stdout, stderr: "" });

  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) {
    test(`${signal} flushes every client, and then kills the process`, async (t) => {
      const [server, other] = [await fakeServer(t, [respond(503, {}), accept]), await fakeServer(t)];
      const program = `
        process.on("exit", () => console.log("a signal skips the exit listeners"));
        new Client({ servers: "${other.address}" }).record("clicks", "b");`;
      await assert.rejects(run(server, "exitTimeout: 600_000", program + signalled(signal)), killed(signal));
      assert.deepEqual([keysOf(server), keysOf(other)], [[["a"], ["a"]], [["b"]]]);
    });
  }

  test("SIGTERM reports what the exit timeout leaves", async (t) => {
    const ended = run(await stoppedServer(t), `exitTimeout: 50, onFailure: ${PRINT}`, signalled());
    await assert.rejects(ended, killed("SIGTERM", "a CLIENT_CLOSED false\n"));
  });

  test("the application's listener decides how the process ends", async (t) => {
    const server = await fakeServer(t);
    const program = `
      process.once("SIGTERM", async () => {
        await client.flush();
        console.log(await new Client({ servers: "${server.address}" }).recordAsync("clicks", "b"));
        clearInterval(service);
      });`;
    assert.equal((await run(server, "", program + signalled())).stdout, "applied\n");
  });

  test("a listener that raises the signal again if it is alone, as signal-exit does, causes a flush", async (t) => {
    const server = await fakeServer(t);
    const program = `
      process.on("SIGTERM", function last() {
        client.record("clicks", "b");
        if (process.listenerCount("SIGTERM") === 1) process.off("SIGTERM", last).kill(process.pid, "SIGTERM");
      });`;
    await assert.rejects(run(server, "", program + signalled()), killed("SIGTERM"));
    assert.deepEqual(keysOf(server).flat().sort(), ["a", "b"]);
  });

  test("a listener can raise the signal again as the last action of the process", async (t) => {
    const program = `
      process.once("SIGTERM", async () => {
        clearInterval(service);
        await client.close();
        process.kill(process.pid, "SIGTERM");
      });`;
    await assert.rejects(run(await fakeServer(t), "", program + signalled()), killed("SIGTERM"));
  });

  test("SIGTERM flushes the clients of both module formats", async (t) => {
    const server = await fakeServer(t);
    const program = `
      const required = (await import("node:module")).createRequire(process.cwd() + "/")("tallyring");
      new required.Client({ servers: "${server.address}", linger: 100 }).record("clicks", "b");`;
    await assert.rejects(run(server, "linger: 100", program + signalled()), killed("SIGTERM"));
    assert.deepEqual(keysOf(server).flat().sort(), ["a", "b"]);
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
