// Maps the period in the URL to query parameters.
//
// The URL has the time parameters of REST, and `days=N` for the last N calendar days including today.
// `at=previous` is the day, week or month before the current one, even if it is not final yet.

import { addDays, dateAt, DAY_MILLIS, isDate } from "../format/times.js";

export const NO_PERIOD = { days: "", window: "", last: "", at: "", start: "", end: "" };

export const PRESETS = [
  { name: "Last 30 minutes", period: { last: "30m" } },
  { name: "This hour", period: { window: "hour" } },
  { name: "Today", period: { window: "day" } },
  { name: "Yesterday", period: { window: "day", at: "previous" } },
  { name: "Last 24 hours", period: { last: "24h" } },
  { name: "Last 7 days", period: { days: "7" } },
  { name: "Last 4 weeks", period: { days: "28" } },
  { name: "Last 30 days", period: { days: "30" } },
  { name: "Last 9 weeks", period: { days: "63" } },
  { name: "This week", period: { window: "week" } },
  { name: "Last week", period: { window: "week", at: "previous" } },
  { name: "This month", period: { window: "month" } },
  { name: "Last month", period: { window: "month", at: "previous" } },
  { name: "This year", period: { window: "year" } },
  { name: "All time", period: { window: "all" } },
];

export const STEPS = ["minute", "hour", "day", "week", "month"];

const WINDOW_DAYS = { hour: 1 / 24, day: 1, week: 7, month: 31, quarter: 92, year: 366 };
const UNIT_DAYS = { s: 1 / 86_400, m: 1 / 1440, h: 1 / 24, d: 1 };

/** The period that the URL names; empty if it names none. */
export function periodOf({ days, window, last, at, start, end }) {
  if (last) {
    return { last, at: at ?? end };
  }
  if (start || end) {
    return { start, end };
  }
  if (/^[1-9]\d{0,3}$/.test(days)) {
    return { days };
  }
  return window ? { window, at: at === "current" || window === "all" ? undefined : at } : undefined;
}

export const presetOf = (period) => PRESETS.find((preset) => JSON.stringify(preset.period) === JSON.stringify(period));

export function timeParameters(period, zone, now) {
  if (period.days) {
    const end = addDays(dateAt(now, zone), 1);
    return { start: addDays(end, -period.days), end };
  }
  if (period.at === "previous") {
    const today = dateAt(now, zone);
    return { window: period.window, at: addDays(today, -({ day: 1, week: 7 }[period.window] ?? today.slice(8))) };
  }
  // Without `at`, the server selects the latest final window.
  return period.window && period.window !== "all" ? { window: period.window, at: period.at || "current" } : period;
}

/** The approximate length; NaN for all time. */
export function lengthInDays({ days, window, last, start, end }) {
  if (last) {
    return Number.parseInt(last, 10) * UNIT_DAYS[last.at(-1)];
  }
  return start ? ((Date.parse(end) || Date.now()) - Date.parse(start)) / DAY_MILLIS : Number(days ?? WINDOW_DAYS[window]);
}

/** The step that gives a readable number of points. */
export function defaultStep(period) {
  const days = lengthInDays(period);
  return STEPS[[0.25, 3, 125, 360].findIndex((maxDays) => days <= maxDays)] ?? "month";
}

/** The `compare` values that the server accepts for a period. The first is the default. */
export function comparisonsOf(period) {
  if (period.window === "all" || (period.end && !period.start)) {
    return [];
  }
  if (["month", "quarter", "year"].includes(period.window)) {
    return ["period", "year"];
  }
  const days = lengthInDays(period);
  // A week earlier has equal weekdays, but no minutes, and would overlap a longer period.
  return days >= 1 && days < 7 ? ["week", "period", "year"] : ["period", "week", "year"];
}

/** The retained part of an expired period. Without one, its whole months, which are retained longer. */
export function nearestRetained({ start, end }, retainedFrom, zone) {
  if (!isDate(start) || !isDate(end)) {
    return { window: "all" };
  }
  const first = retainedFrom && addDays(dateAt(Date.parse(retainedFrom) - 1, zone), 1);
  if (first > start && first < end) {
    return { start: first, end };
  }
  const monthOf = (date) => `${date.slice(0, 7)}-01`;
  const months = { start: monthOf(start), end: monthOf(addDays(monthOf(addDays(end, -1)), 31)) };
  return months.start === start && months.end === end ? { window: "all" } : months;
}
