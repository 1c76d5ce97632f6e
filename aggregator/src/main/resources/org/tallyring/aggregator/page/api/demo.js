// Derives the progress of `tally standalone --demo` from its counts.

import { addDays, dateAt } from "../format/times.js";
import { ignoring } from "./http.js";
import { DEMO_USERS, isDemo } from "./namespaces.js";
import { query } from "./query.js";

/** As in DemoShop, which records the visits of each day last. */
const HISTORY_DAYS = 63;

let isLoaded = false;

async function describeProgress({ now, signal }) {
  const visits = (time) => query(DEMO_USERS, { metric: "visit", ...time }, signal);
  const end = dateAt(now, "UTC");
  const { points } = await visits({ step: "day", start: addDays(end, -HISTORY_DAYS), end });
  const days = points.filter(({ count }) => count > 0).length;
  isLoaded = days === HISTORY_DAYS;
  // Days are also missing if the server no longer runs the demo. Then all visits are old.
  const isLoading = !isLoaded && ((await visits({})).total === "0" || (await visits({ last: "3h" })).total > 0);
  return isLoading && `Loading the demo's history: ${days} of ${HISTORY_DAYS} days. Totals, charts and comparisons are incomplete.`;
}

/** A message while the history of the view's namespace is loading. */
export const demoProgress = async (view) => !isLoaded && isDemo(view.namespaces, view.namespace.name)
  && describeProgress(view).catch(ignoring("INCOMPLETE", "METRIC_NOT_FOUND", "NAMESPACE_NOT_FOUND", "WINDOW_NOT_RETAINED"));
