import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { accept, connect, fakeServer } from "./fake-server.mjs";

function temporaryFile(t, name) {
  const directory = mkdtempSync(join(tmpdir(), "tallyring-"));
  t.after(() => rmSync(directory, { recursive: true }));
  return join(directory, name);
}

test("the token comes from the option, the file or the environment", async (t) => {
  const server = await fakeServer(t);
  const tokenFile = temporaryFile(t, "token");
  Object.assign(process.env, { TALLY_SERVER: server.address, TALLY_TOKEN: "environment" });
  const clients = [{ token: "option" }, { tokenFile }, {}].map((options) => connect(t, {}, options).client);
  delete process.env.TALLY_SERVER;
  delete process.env.TALLY_TOKEN;
  await assert.rejects(clients[1].recordAsync("clicks", "a"), { reason: "BAD_PARAMETER", inDoubt: false });
  writeFileSync(tokenFile, "file\n");
  for (const client of clients) {
    await client.recordAsync("clicks", "a");
  }
  writeFileSync(tokenFile, "replacement\n");
  await clients[1].recordAsync("clicks", "a");
  assert.deepEqual(
    server.requests.map((request) => request.headers.authorization),
    ["Bearer option", "Bearer file", "Bearer environment", "Bearer replacement"],
  );
});

const skip = spawnSync("openssl", ["version"]).error && "openssl is not installed";

test("mutual TLS verifies the server", { skip }, async (t) => {
  const [certificate, key] = [temporaryFile(t, "certificate.pem"), temporaryFile(t, "key.pem")];
  const request =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1";
  execFileSync("openssl", [...request.split(" "), "-out", certificate, "-keyout", key], { stdio: "ignore" });
  const pem = readFileSync(certificate, "utf8");
  const server = await fakeServer(t, [accept], { ca: pem, cert: pem, key: readFileSync(key), requestCert: true });
  const trusting = connect(t, server, { ca: pem, certificate, key }).client;
  assert.equal(await trusting.recordAsync("clicks", "a"), "applied");
  const withoutCa = connect(t, server, { certificate, key, deadline: 500 }).client;
  await assert.rejects(withoutCa.recordAsync("clicks", "b"), { reason: "DEADLINE", inDoubt: false });
  assert.equal(server.requests.length, 1);
});
