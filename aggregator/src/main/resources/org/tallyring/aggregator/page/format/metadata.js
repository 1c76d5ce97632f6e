// Describes the metadata of a response: its freshness, completeness and error bound.

import { count, percent } from "./numbers.js";
import { formatInterval, formatTime } from "./times.js";

function accuracy(response) {
  if (response.exact) {
    return "exact";
  }
  if (response.max_error) {
    return `approximate, error at most ${count(response.max_error)}`;
  }
  return response.standard_error ? `approximate, standard error ${percent(response.standard_error)}` : "not exact";
}

export function describeResponse(response, zone) {
  return [
    formatInterval(response, zone) + (response.start === null ? "" : ` (${zone})`),
    response.final ? "final" : "still counting",
    accuracy(response),
    response.since && `counted since ${formatTime(response.since, zone, "dateAndClock")}`,
    `${response.ranges_included} of ${response.ranges_total} ranges`,
  ].filter(Boolean).join(" · ");
}

/** Why a response is incomplete or stale; empty if it is neither. */
export function describeGaps({ ranges_total: total, ranges_included: included, ranges_outdated: outdated = 0 }) {
  const missing = total - included - outdated;
  if (missing > 0) {
    return `Incomplete: ${missing} of ${total} ranges are unavailable, so their keys are missing.`;
  }
  return outdated > 0 ? `Stale: the shards of ${outdated} of ${total} ranges are disconnected from ZooKeeper.` : "";
}
