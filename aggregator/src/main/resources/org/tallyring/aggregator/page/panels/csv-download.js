// Saves a ranking as a CSV file.

import { holdsEveryKey } from "../api/namespaces.js";
import { MAX_ROWS, queryCsv } from "../api/query.js";
import { count } from "../format/numbers.js";
import { element } from "../ui/dom.js";
import { rankingParameters } from "./ranking-query.js";

/** The file is built in the browser's memory. */
const MAX_PAGES = 100;
const RELEASE_MILLIS = 60_000;

function save(parts, name) {
  const href = URL.createObjectURL(new Blob(parts, { type: "text/csv" }));
  element("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), RELEASE_MILLIS);
}

/** Returns a notice if the file is truncated. */
export async function downloadCsv(view) {
  const limit = holdsEveryKey(view.metric) ? { page_size: MAX_ROWS } : { k: MAX_ROWS };
  const parameters = { ...view.scope, ...rankingParameters(view), ...limit };
  const parts = [];
  let token;
  do {
    const { text, nextPageToken } = await queryCsv(view.namespace.name, { ...parameters, page_token: token });
    // Each page starts with the header.
    parts.push(token ? text.slice(text.indexOf("\n") + 1) : text);
    token = nextPageToken;
  } while (token && parts.length < MAX_PAGES);
  save(parts, `${view.namespace.name}-${parameters.metric}.csv`);
  return token && `The file has the first ${count(MAX_PAGES * MAX_ROWS)} keys. Use tally ranking for all of them.`;
}
