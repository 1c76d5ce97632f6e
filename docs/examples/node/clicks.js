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
const { setTimeout: sleep } = require('node:timers/promises');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');
const google = require('google-proto-files');

const protos = path.join(__dirname, '../../../proto/src/main/protobuf');
const definition = loader.loadSync(
  ['tallyring/v1/counter_service.proto', 'tallyring/v1/topk_service.proto', 'google/rpc/error_details.proto'],
  // int64 as strings: a JavaScript number cannot hold every count.
  { includeDirs: [protos, google.getProtoPath('..')], longs: String, enums: String, defaults: true },
);
const { v1 } = grpc.loadPackageDefinition(definition).tallyring;

const server = process.argv[2] || '127.0.0.1:7070';
const { TALLY_CA, TALLY_TOKEN } = process.env;
const credentials = TALLY_CA
  ? grpc.credentials.createSsl(fs.readFileSync(TALLY_CA))
  : grpc.credentials.createInsecure();
const metadata = new grpc.Metadata();
if (TALLY_TOKEN) {
  metadata.set('authorization', `Bearer ${TALLY_TOKEN}`);
}
const counters = new v1.CounterService(server, credentials);
const rankings = new v1.TopKService(server, credentials);

// Must stay well below the hour for which the cluster deduplicates a request id.
const RETRY_FOR_MILLIS = 60_000;
const RETRYABLE_CODES = new Set([grpc.status.UNAVAILABLE, grpc.status.DEADLINE_EXCEEDED]);
const RETRYABLE_REASONS = new Set([
  'OVERLOADED', 'NAMESPACE_BUSY', 'NOT_OWNER', 'RANGE_IN_HANDOFF', 'RANGE_UNAVAILABLE',
  'HISTORY_UNAVAILABLE', 'NO_SESSION', 'NOT_READY', 'IN_DOUBT', 'DEADLINE',
]);

const call = (client, method, request) =>
  new Promise((resolve, reject) =>
    client[method](request, metadata, { deadline: Date.now() + 10_000 }, (error, response) =>
      error ? reject(error) : resolve(response)));

/** The google.rpc.Status of a failed call; undefined for a transport error. */
function statusOf(error) {
  const [bytes] = error.metadata?.get('grpc-status-details-bin') ?? [];
  return bytes && definition['google.rpc.Status'].deserialize(bytes);
}

function detail(status, type) {
  const packed = status?.details.find((each) => each.type_url.endsWith(`/${type}`));
  return packed && definition[type].deserialize(packed.value);
}

/** Exponential backoff with jitter, and at least the delay that the server requests. */
function backOff(attempt, status) {
  const delay = detail(status, 'google.rpc.RetryInfo')?.retryDelay;
  const requested = delay ? Number(delay.seconds) * 1000 + delay.nanos / 1e6 : 0;
  return sleep(requested + Math.random() * Math.min(1000, 50 * 2 ** attempt));
}

const hasRetryableRow = ({ inDoubt, reasons }) =>
  inDoubt > 0 || reasons.some((reason) => RETRYABLE_REASONS.has(reason.replace('ERROR_REASON_', '')));

/** Sends the same request until every row has a final outcome. If it throws, rows may have counted. */
async function record(request) {
  const giveUpAt = Date.now() + RETRY_FOR_MILLIS;
  for (let attempt = 0; Date.now() < giveUpAt; attempt++) {
    let status;
    try {
      const response = await call(counters, 'record', request);
      if (!hasRetryableRow(response)) {
        return response;
      }
      status = response.error;
    } catch (error) {
      status = statusOf(error);
      const reason = detail(status, 'google.rpc.ErrorInfo')?.reason;
      if (!RETRYABLE_CODES.has(error.code) && !RETRYABLE_REASONS.has(reason)) {
        throw error;
      }
    }
    await backOff(attempt, status);
  }
  throw new Error(`request ${request.requestId.toString('hex')} to ${server} is still in doubt`);
}

async function main() {
  const request = {
    // The idempotency key: created once per request, not per attempt.
    requestId: crypto.randomBytes(16),
    // Reports each row's outcome. Without it, one rejected row fails the call, although others may count.
    outcomesByRow: true,
    increments: [
      { key: Buffer.from('oak-desk'), metric: 'clicks' },
      { key: Buffer.from('oak-desk'), metric: 'clicks', delta: 2 },
      { key: Buffer.from('walnut-lamp'), metric: 'clicks' },
    ],
  };
  // The second send shows the deduplication.
  for (const send of ['recorded', 'again   ']) {
    const { applied, duplicate, failures } = await record(request);
    console.log(send, { applied, duplicate });
    // These rows did not count. Those that were only left out can go into a new request.
    failures.forEach(({ row, outcome, message }) => console.log('        ', row, outcome, message));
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
