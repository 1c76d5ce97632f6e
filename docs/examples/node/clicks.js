// Records a few clicks exactly once and reads them back, using only the proto files.
// docs/guides/grpc.md explains the retry rules.
//
//   npm install && node clicks.js [HOST:PORT]
//
// HOST:PORT is an aggregator (default: 127.0.0.1:7070). For a secured cluster, set TALLY_CA to the
// CA certificate's file and TALLY_TOKEN to a token.
const crypto = require('node:crypto');
const fs = require('node:fs');
const path = require('node:path');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');
const google = require('google-proto-files');

const api = path.join(__dirname, '../../../proto/src/main');
const definition = loader.loadSync(
  ['tallyring/v1/counter_service.proto', 'tallyring/v1/topk_service.proto'],
  // int64 as strings: a JavaScript number cannot hold every count.
  { includeDirs: [path.join(api, 'protobuf'), google.getProtoPath('..')], longs: String, enums: String, defaults: true },
);
const { v1 } = grpc.loadPackageDefinition(definition).tallyring;

const server = process.argv[2] || '127.0.0.1:7070';
const { TALLY_CA, TALLY_TOKEN } = process.env;
const credentials = TALLY_CA
  ? grpc.credentials.createSsl(fs.readFileSync(TALLY_CA))
  : grpc.credentials.createInsecure();
// grpc-js ignores the service config's waitForReady.
const metadata = new grpc.Metadata({ waitForReady: true });
if (TALLY_TOKEN) {
  metadata.set('authorization', `Bearer ${TALLY_TOKEN}`);
}
const options = {
  // The default deadline and the retry policy.
  'grpc.service_config': fs.readFileSync(path.join(api, 'resources/org/tallyring/proto/grpc_service_config.json'), 'utf8'),
  // Pings detect a dead connection, on which calls would otherwise wait without a retry.
  'grpc.keepalive_time_ms': 30_000,
  'grpc.keepalive_timeout_ms': 10_000,
};
const counters = new v1.CounterService(server, credentials, options);
const rankings = new v1.TopKService(server, credentials, options);

const call = (client, method, request) =>
  new Promise((resolve, reject) =>
    client[method](request, metadata, (error, response) => (error ? reject(error) : resolve(response))));

async function main() {
  const request = {
    // The idempotency key. gRPC's retries send the same request, so each click counts once.
    requestId: crypto.randomBytes(16),
    increments: [
      { key: Buffer.from('oak-desk'), metric: 'clicks' },
      { key: Buffer.from('oak-desk'), metric: 'clicks', delta: 2 },
      { key: Buffer.from('walnut-lamp'), metric: 'clicks' },
    ],
  };
  // The second send shows the deduplication.
  for (const send of ['recorded', 'again   ']) {
    // If this throws, some clicks may have counted. Resend them only with the same id.
    const { applied, duplicate } = await call(counters, 'record', request);
    console.log(send, { applied, duplicate });
  }

  const { counts } = await call(counters, 'getCounts', {
    metric: 'clicks',
    window: { window: 'WINDOW_ALL' },
    keys: [Buffer.from('oak-desk'), Buffer.from('walnut-lamp')],
  });
  counts.forEach(({ key, count }) => console.log('count   ', key.toString(), count));

  // Rankings lag writes by a fraction of a second.
  const { items, label } = await call(rankings, 'getTopK', { window: { window: 'WINDOW_ALL' }, k: 3 });
  console.log('top     ', items.map(({ rank, key, count }) => `${rank}. ${key} ${count}`).join(', '),
    `(exact: ${label.exact}, ranges ${label.rangesIncluded}/${label.rangesTotal})`);
}

main().catch((error) => {
  console.error(error.details ? `${grpc.status[error.code]}: ${error.details}` : error);
  process.exit(1);
});
