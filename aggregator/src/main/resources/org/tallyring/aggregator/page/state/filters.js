// Builds and inspects the `where` filters of the query API.

import { dimensionsOf } from "../api/namespaces.js";

const valueList = (values) => `(${values.map((value) => `"${value.replaceAll('"', '""')}"`).join(",")})`;

/** The filter that keeps or excludes values of a label or an attribute. After `=`, a comma could start another filter, so it is quoted. */
export function labelFilter(label, values, excludes = false) {
  if (values.length === 1 && !values[0].includes(",")) {
    return `${label}${excludes ? "!=" : "="}${values[0]}`;
  }
  return `${label} ${excludes ? "not in" : "in"} ${valueList(values)}`;
}

/** The filter that keeps the subtrees of an attribute's paths. */
export const underFilter = (attribute, paths) => `${attribute} under ${valueList(paths)}`;

/** `home/kitchen` gives `home` and `home/kitchen`. */
export const withAncestors = (path) => path.split("/").map((segment, index, segments) => segments.slice(0, index + 1).join("/")).filter(Boolean);

/** The label, attribute or metric that a filter is about. */
export const filterName = (filter) => /^[\w-]*/.exec(filter)[0];

/** The filters that a query of one metric accepts: those on its labels and attributes, and count conditions. */
export const filtersFor = (filters, metric, namespace) => filters.filter((filter) =>
  [...dimensionsOf({ metric, namespace }), ...namespace.metrics.map(({ name }) => name)].includes(filterName(filter)));

const OPERATORS = { "=": "is", in: "is", "!=": "is not", "not in": "is not", under: "is under" };

/** A label, operator and value for display. */
export function describeFilter(filter) {
  const [, name, sign, value] = /^([\w-]+)(!?=| under (?!\())([^,]*)$/.exec(filter) ?? [];
  const [, listName, operator, list] = /^([\w-]+) (in|not in|under) \(((?:"(?:[^"]|"")*",?)+)\)$/.exec(filter) ?? [];
  if (name || listName) {
    const listed = list && [...list.matchAll(/"((?:[^"]|"")*)"/g)].map(([, quoted]) => quoted.replaceAll('""', '"'));
    return [`${name ?? listName} ${OPERATORS[sign?.trim() ?? operator]} `, value ?? listed.join(" or ")];
  }
  return ["", filter];
}
