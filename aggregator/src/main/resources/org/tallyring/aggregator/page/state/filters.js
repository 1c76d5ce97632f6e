// Builds and inspects the `where` filters of the query API.

import { labelsOf } from "../api/namespaces.js";

/** The filter for one label value. After `=`, a comma could start another filter, so it is quoted. */
export const labelFilter = (label, value) =>
  (value.includes(",") ? `${label} in ("${value.replaceAll('"', '""')}")` : `${label}=${value}`);

/** The label or metric that a filter is about. */
export const filterName = (filter) => /^[\w-]*/.exec(filter)[0];

/** The filters that a query of one metric accepts: those on its labels, and count conditions. */
export const filtersFor = (filters, metric, namespace) => filters.filter((filter) =>
  [...labelsOf(metric), ...namespace.metrics.map(({ name }) => name)].includes(filterName(filter)));

/** A label, operator and value for display. */
export function describeFilter(filter) {
  const [, name, value] = /^([\w-]+)=([^,]*)$/.exec(filter) ?? [];
  const [, listName, quoted] = /^([\w-]+) in \("((?:[^"]|"")*)"\)$/.exec(filter) ?? [];
  if (name || listName) {
    return [`${name ?? listName} is `, value ?? quoted.replaceAll('""', '"')];
  }
  return ["", filter];
}
