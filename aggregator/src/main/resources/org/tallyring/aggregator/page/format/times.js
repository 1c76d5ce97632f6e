// Formats times in a namespace's time zone, and calculates with calendar dates (2026-12-18).

export const DAY_MILLIS = 86_400_000;

const DATE = { day: "numeric", month: "short" };
const CLOCK = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" };
const STYLES = {
  clock: CLOCK,
  seconds: { ...CLOCK, second: "2-digit" },
  date: DATE,
  dateAndYear: { ...DATE, year: "numeric" },
  dateAndClock: { ...DATE, ...CLOCK },
  weekday: { ...DATE, weekday: "short", year: "numeric" },
  month: { month: "short", year: "numeric" },
};

const formats = new Map();

/** Creating a format takes far longer than using it. */
function cachedFormat(locale, style, zone) {
  const key = `${locale} ${style} ${zone}`;
  if (!formats.has(key)) {
    formats.set(key, new Intl.DateTimeFormat(locale, { ...STYLES[style], timeZone: zone }));
  }
  return formats.get(key);
}

export const formatTime = (time, zone, style) => cachedFormat("en-US", style, zone).format(new Date(time));

/** The date in a zone at an instant. The Swedish format is ISO 8601. */
export const dateAt = (time, zone) => cachedFormat("sv-SE", "", zone).format(new Date(time));

export const isDate = (text) => /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));

export const addDays = (date, days) => new Date(Date.parse(date) + days * DAY_MILLIS).toISOString().slice(0, 10);

/** Whether the period of a series starts or ends within one of its steps. */
export function isClipped({ start, end }, zone, step) {
  const clocks = [start, end].map((time) => formatTime(time, zone, "clock"));
  const isPartOfDay = clocks.some((clock) => clock !== "00:00");
  return {
    hour: clocks.some((clock) => !clock.endsWith(":00")),
    day: isPartOfDay,
    week: isPartOfDay || Math.round((Date.parse(end) - Date.parse(start)) / DAY_MILLIS) < 7,
    month: isPartOfDay || [start, end].some((time) => !dateAt(time, zone).endsWith("-01")),
  }[step] ?? false;
}

/** Gives each step of a series its `end`. */
export const withEnds = (steps, end) => steps.map((step, index) => ({ ...step, end: steps[index + 1]?.start ?? end }));

/** The name of a step of a series. A clipped step is named by its interval. */
export const formatStep = ({ start, end }, zone, step) => (isClipped({ start, end }, zone, step) ? formatInterval({ start, end }, zone)
  : (step === "week" ? "Week of " : "")
    + formatTime(start, zone, { second: "seconds", day: "weekday", week: "dateAndYear", month: "month" }[step] ?? "dateAndClock"));

/** Where a comparison ends a period in progress: a time of today, or else a date. */
export function formatCutoff(end, now, zone) {
  const isMidnight = formatTime(end, zone, "clock") === "00:00";
  const style = dateAt(end, zone) === dateAt(now, zone) ? "clock" : "dateAndClock";
  return `before ${formatTime(end, zone, isMidnight ? "date" : style)}`;
}

/** The interval of a response. Whole days end with the last day, not with the midnight after it. */
export function formatInterval({ start, end }, zone) {
  if (start === null) {
    return "All time";
  }
  if ([start, end].some((time) => formatTime(time, zone, "clock") !== "00:00")) {
    return [start, end].map((time) => formatTime(time, zone, "dateAndClock")).join(" – ");
  }
  const days = [start, Date.parse(end) - 1].map((time) => formatTime(time, zone, "dateAndYear"));
  return [...new Set(days)].join(" – ");
}
