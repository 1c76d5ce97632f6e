// Numbers and times as the pages write them. Windows are of the clock that cut them: that of the namespace's time
// zone, or of UTC as all other times.

// One format for each scale that a metric can have. Without a known scale, nothing is rounded.
const numbers = [0, 1, 2, 3, 4, 5, 6].map((scale) =>
  new Intl.NumberFormat("en", { minimumFractionDigits: scale, maximumFractionDigits: 6 }));

export const number = (value, scale = 0) => numbers[scale].format(value);

/** 2026-12-18 21:15 for a time as the server writes it; with seconds if wanted. */
export const time = (iso, seconds = false) => iso.slice(0, seconds ? 19 : 16).replace("T", " ");

/**
 * What the clock of a time zone shows at a time as REST takes it, to the minute: 2026-12-18T21:15. A time without an
 * offset is what it shows; what that lacks is the earliest. Empty for what is no time.
 */
export function shown(at, zone = "UTC") {
  if (!/^\d{4}-\d\d/.test(at)) {
    return "";
  }
  if (/T.*(Z|[+-]\d\d:\d\d)$/.test(at) && !Number.isNaN(Date.parse(at))) {
    // Swedes write times as ISO 8601 does.
    return new Date(at).toLocaleString("sv-SE", { timeZone: zone }).slice(0, 16).replace(" ", "T");
  }
  return at.slice(0, 16) + "0000-01-01T00:00".slice(at.length);
}

/** How good an answer is, in one line. */
export function quality(answer) {
  const period = answer.start === null ? "all time" : `${time(answer.start)} to ${time(answer.end)} ${answer.time_zone ?? "UTC"}`;
  const exactness = answer.exact ? "exact"
    : answer.max_error ? `at most ${number(answer.max_error, answer.scale)} off`
    : answer.standard_error ? `about right (standard error ${(answer.standard_error * 100).toFixed(1)} %)`
    : "not exact";
  const since = answer.since ? `, counted since ${time(answer.since)} UTC` : "";
  return [
    period,
    answer.final ? "final" : "still counting",
    exactness + since,
    `${answer.ranges_included} of ${answer.ranges_total} ranges`,
    `as of ${time(answer.as_of, true).slice(11)} UTC`,
  ].join(" · ");
}

/** What keeps an answer from being whole; empty if nothing does. */
export function incompleteness(answer) {
  const outdated = answer.ranges_outdated ?? 0;
  const missing = answer.ranges_total - answer.ranges_included - outdated;
  if (missing > 0) {
    return `Incomplete: ${missing} of ${answer.ranges_total} ranges do not answer, and their keys are missing here.`;
  }
  return outdated === 0 ? ""
    : `Outdated: ${outdated} of ${answer.ranges_total} ranges are shown as they were then, since their shards cannot reach ZooKeeper.`;
}

/** Sets a text only if it is another, so that nothing is drawn or read out for nothing. */
export function write(element, text) {
  if (element.textContent !== text) {
    element.textContent = text;
    return true;
  }
  return false;
}

/** An element with a text or other elements in it. */
export function element(name, content = [], attributes = {}) {
  const made = document.createElement(name);
  made.append(...[content].flat());
  Object.entries(attributes).forEach(([attribute, value]) => made.setAttribute(attribute, value));
  return made;
}
