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
  if ([response, ...(response.items ?? [])].some((row) => row.sampling_error !== undefined)) {
    return "estimated from a sample";
  }
  return response.standard_error ? `approximate, standard error ${percent(response.standard_error)}` : "not exact";
}

export const describeComparison = (response, zone) =>
  `The change compares ${formatInterval(response, zone)} with ${formatInterval(response.compared, zone)}.`;

export function describeResponse(response, zone) {
  return [
    formatInterval(response, zone) + (response.start === null ? "" : ` (${zone})`),
    response.final ? "final" : "still counting",
    accuracy(response),
    response.since && `counted since ${formatTime(response.since, zone, "dateAndClock")}`,
    `${response.ranges_included} of ${response.ranges_total} ranges`,
  ].filter(Boolean).join(" · ");
}
