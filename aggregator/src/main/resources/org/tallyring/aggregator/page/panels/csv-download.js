// Saves a ranking as a CSV file.

import { holdsEveryKey } from "../api/namespaces.js";
import { MAX_ROWS, query, querySpreadsheet } from "../api/query.js";
import { Component, h as element } from "../preact.js";
import { rankingParameters, UNSEARCHED } from "./ranking-query.js";

const RELEASE_MILLIS = 60_000;

/** A search would rank its matches among themselves, so each page of them is looked up in the whole ranking. */
async function tableOfMatches(namespace, parameters) {
  const tables = [];
  let token;
  do {
    const page = await query(namespace, { ...parameters, include: [], page_size: MAX_ROWS, page_token: token });
    if (page.items.length > 0) {
      const table = await querySpreadsheet(namespace, { ...parameters, ...UNSEARCHED, ranks_of: page.items.map(({ id }) => id) });
      tables.push(tables.length === 0 ? table : table.slice(table.indexOf("\n") + 1));
    }
    token = page.next_page_token;
  } while (token);
  return tables.join("");
}

async function downloadCsv(view) {
  const { name } = view.namespace;
  const parameters = { ...view.scope, ...rankingParameters(view) };
  // By default, a whole table also has the keys that only an included metric counts.
  const limit = holdsEveryKey(view.metric) ? { page_size: "all", zeros: "false" } : { k: MAX_ROWS };
  const text = (parameters.search && holdsEveryKey(view.metric) && await tableOfMatches(name, parameters))
    || await querySpreadsheet(name, { ...parameters, ...limit });
  // Decoding has removed the byte order mark, without which Excel assumes the locale's encoding.
  const href = URL.createObjectURL(new Blob(["\uFEFF", text], { type: "text/csv" }));
  Object.assign(document.createElement("a"), { href, download: `${name}-${parameters.metric}.csv` }).click();
  setTimeout(() => URL.revokeObjectURL(href), RELEASE_MILLIS);
}

export class DownloadButton extends Component {
  async #download() {
    const { view } = this.props;
    this.setState({ isPending: true, failure: undefined });
    const failure = await downloadCsv(view).catch((error) => ({ view, error }));
    this.setState({ isPending: false, failure });
  }

  render({ view }, { isPending, failure }) {
    return [
      element("button", { id: "download", "aria-disabled": isPending, onClick: () => isPending || this.#download() }, "Download CSV"),
      failure?.view === view && element("span", { role: "alert", class: "error" }, `The download failed. ${failure.error.message}`),
    ];
  }
}
