// Maps between a threshold rule of the REST API and the fields of its form.

/**
 * @typedef {Record<string, string | undefined>} Values
 * @typedef {{ name: string, label: string, options?: Record<string, string> } & Record<string, unknown>} Field
 */

/** The conditions, by the property of a rule that holds their bound. Every listed rule has a `limit`. */
const CONDITIONS = {
  limit: "reaches",
  below: "is below",
  below_percent: "is below a percentage of the usual",
  above_percent: "reaches a percentage of the usual",
  above_usual: "is unusually high",
  below_usual: "is unusually low",
};

const RECOVERY = { "": "for totals and drops", true: "yes", false: "no" };
const DECIMAL = { inputmode: "decimal", pattern: "-?[0-9]+([.][0-9]+)?", size: 8, title: "A number, such as 9.99" };
const NUMBER = { type: "number", required: true, step: "any" };

/** The fields that may hold a property of a rule, where their names differ. */
export const RULE_FIELD_NAMES = {
  limit: ["threshold", "minimum"],
  below: ["threshold"],
  below_percent: ["percent"],
  above_percent: ["percent"],
  above_usual: ["deviations"],
  below_usual: ["deviations"],
  span: ["last"],
  total: ["scope"],
};

export const NEW_RULE = { kind: "limit", deviations: "4", last: "5m" };

/** @param {string} kind */
const boundField = (kind) =>
  kind.endsWith("_percent") ? "percent" : kind.endsWith("_usual") ? "deviations" : "threshold";

/**
 * The fields that the selected condition has.
 *
 * @param {Values} values
 * @param {{ metrics: { name: string }[] }} namespace
 * @returns {(Field | false)[]}
 */
export function ruleFields({ kind = "", window, scope }, { metrics }) {
  const bound = boundField(kind);
  const isAnomaly = bound !== "threshold";
  const windows = {
    hour: "hour",
    day: "day",
    ...(!isAnomaly && { month: "month" }),
    ...(kind === "limit" && { all: "all time" }),
    ...(bound !== "deviations" && { span: "sliding span" }),
  };
  const rearms = kind === "limit" || kind === "above_usual";
  return [
    { name: "metric", label: "Metric", options: Object.fromEntries(metrics.map(({ name }) => [name, name])) },
    { name: "kind", label: "Condition", options: CONDITIONS },
    bound === "threshold" && { name: bound, label: "Threshold", ...DECIMAL, required: true },
    bound === "deviations" && { name: bound, label: "Standard deviations", ...NUMBER, min: 1, max: 100 },
    bound === "percent" && { name: bound, label: "Percent", ...NUMBER, min: 0, placeholder: "50" },
    isAnomaly && { name: "minimum", label: "Minimum count", ...DECIMAL, placeholder: "none" },
    { name: "window", label: "Window", options: windows },
    window === "span" && window in windows && { name: "last", label: "Length", required: true, size: 6 },
    { name: "scope", label: "Watch", options: { keys: "keys", total: "the total" } },
    scope !== "total" && { name: "key", label: "Key", size: 12, placeholder: "any" },
    { name: "where", label: "Label filters", size: 12, placeholder: "country=DE" },
    rearms && { name: "rearm_below", label: "Re-arm below", ...DECIMAL, placeholder: "threshold" },
    isAnomaly && { name: "weeks", label: "Weeks of history", type: "number", min: 2, max: 12, placeholder: "4" },
    { name: "max_age", label: "Maximum age", size: 6, placeholder: "any" },
    { name: "recovery", label: "Report recovery", options: RECOVERY },
  ];
}

/** @param {Record<string, string | number | boolean>} rule */
export function ruleValues(rule) {
  const texts = Object.fromEntries(Object.entries(rule).map(([name, value]) => [name, String(value)]));
  const kind = Object.keys(CONDITIONS).findLast((name) => name in rule) ?? "limit";
  return {
    ...NEW_RULE,
    ...texts,
    kind,
    [boundField(kind)]: texts[kind],
    minimum: kind !== "limit" && Number(rule.limit) > 0 ? texts.limit : "",
    window: rule.last ? "span" : texts.window,
    scope: rule.total ? "total" : "keys",
  };
}

/**
 * Keeps every digit where the browser can.
 *
 * @param {string | undefined} text
 */
function amount(text) {
  const { rawJSON } = /** @type {{ rawJSON?: (text: string) => object }} */ (JSON);
  return text && (rawJSON?.(text.replace(/^(-?)0+(?=\d)/, "$1")) ?? Number(text));
}

/** @param {Values} values those of the shown fields */
export function ruleOf({ kind = "", threshold, deviations, percent, minimum, window, scope, ...values }) {
  const { metric, last, key, where, max_age, rearm_below, weeks, recovery } = values;
  const rule = {
    ...{ metric, last, key, where, max_age },
    window: last ? "" : window,
    total: scope === "total",
    limit: amount(minimum),
    [kind]: threshold ? amount(threshold) : Number(deviations ?? percent),
    rearm_below: amount(rearm_below),
    weeks: weeks && Number(weeks),
    recovery: recovery && recovery === "true",
  };
  return Object.fromEntries(Object.entries(rule).filter(([, value]) => value !== ""));
}
