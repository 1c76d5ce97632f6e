// `check` compiles and runs this file against the installed tarball.
import { type Badge, Client, type Count, type Outcome, type QuotaResult, TallyringError } from "tallyring";

const client = new Client({ servers: ["127.0.0.1:7070"] });
await client.close();

export async function topCounts(): Promise<Count[]> {
  // @ts-expect-error: not a window
  await client.total("clicks", { window: "fortnight" });
  // @ts-expect-error: a grouped result has rows
  (await client.topK("clicks", { by: "country" })).items.at(0);
  const { items } = await client.topK("clicks", { k: 3, signal: AbortSignal.timeout(1_000) });
  return items.map((item) => item.count);
}

export async function badges(): Promise<Badge[] | undefined> {
  await client.setAttributes([{ key: "lamp", attributes: { tags: ["new"], seller: null }, version: 1n }]);
  // @ts-expect-error: an update needs its attributes
  await client.setAttributes({ key: "lamp" });
  return (await client.ranks("sold", ["lamp"], { within: "category", levels: "all" })).items[0]?.within;
}

export const exempt: QuotaResult = { allowed: true };

const outcome: Promise<Outcome> = client.recordAsync("clicks", "lamp", { delta: 2n });
const error = await outcome.catch((thrown: unknown) => thrown);
if (!(error instanceof TallyringError && error.reason === "CLIENT_CLOSED")) {
  throw new Error(`outcome: ${String(error)} (expected: CLIENT_CLOSED)`);
}
