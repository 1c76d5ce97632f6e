// Namespace and metric definitions.

import { ApiError, request, url } from "./http.js";

/** `tally standalone --demo` creates this namespace, and fills it and `default`. */
export const DEMO_USERS = "demo-users";

export const fetchNames = async (signal) =>
  (await request("/v1/namespaces?names_only=true", { signal })).namespaces.map(({ name }) => name);

export const fetchNamespaces = async (names, signal) =>
  (await request(url("/v1/namespaces", { names: names.join(",") }), { signal })).namespaces;

/** The namespace of that name; without a name `default`, or else the first. */
export function findNamespace(namespaces, name) {
  const found = namespaces.find((each) => each.name === (name || "default")) ?? (name ? undefined : namespaces[0]);
  if (!found) {
    throw new ApiError(name ? `The namespace ${name} does not exist, or your token cannot read it.`
      : "Your token cannot read any namespace.", 404, "NAMESPACE_NOT_FOUND");
  }
  return found;
}

export const isDemo = (namespaces, name) =>
  ["default", DEMO_USERS].includes(name) && namespaces.some((each) => each.name === DEMO_USERS);

/** The namespace that has the users who belong to a namespace. */
export const usersNamespace = (namespaces, name) => (isDemo(namespaces, name) ? DEMO_USERS : name);

export const labelsOf = (metric) => metric.labels ?? [];

/** Heavy hitters have a top-k and the counts of named keys, but no totals, ranks or pages. */
export const holdsEveryKey = (metric) => metric.strategy !== "heavy_hitters";

export const attributesOf = (namespace) => namespace.attributes ?? [];

/** The labels and attributes by which queries of a metric can filter and group. */
export const dimensionsOf = ({ metric, namespace }) => [...labelsOf(metric), ...(holdsEveryKey(metric) ? attributesOf(namespace) : [])];

/** A sliding window retains only its horizon and the count of all time. */
export const hasHistory = (metric) => metric.strategy !== "sliding_window";

export const isApproximate = (metric) => ["morris", "distinct", "heavy_hitters"].includes(metric.strategy);

export const keepsValues = (metric) => ["max", "min", "last"].includes(metric.strategy);

/** As an included metric, it has its level at the end of the period, and not its count in the period. */
export const isLevel = (metric) => metric.minimum !== undefined || metric.strategy === "last";

/** 0 is a value, but no count. */
export const hasCount = (count, metric) => (keepsValues(metric) ? (count ?? null) !== null : Number(count ?? 0) !== 0);
