// The small parts that tables and lists share.

import { count, percent } from "../format/numbers.js";
import { h as element } from "../preact.js";

export const numberCell = (content) => element("td", { class: "number" }, content);

export const numberHeading = (text) => element("th", { scope: "col", class: "number" }, text);

/** A table with lines between its rows. `id` is that of its body, and a heading is a string or a cell. */
export const ruledTable = (id, headings, ...rows) => element("table", { class: "ruled" },
  element("thead", {}, element("tr", {}, headings.map((heading) => (typeof heading === "string" ? element("th", { scope: "col" }, heading) : heading)))),
  element("tbody", { id }, rows));

/** Lets a wide table scroll, also by keyboard. */
export const scrolling = (label, ...content) => element("div", { class: "scroll", tabindex: 0, role: "group", "aria-label": label }, content);

export const hint = (...text) => element("p", { class: "hint" }, text);

export const placeholder = (text) => element("p", { class: "placeholder" }, text);

/** A table row that stands in for missing rows. */
export const placeholderRow = (text, columns) => element("tr", {}, element("td", { colspan: columns }, placeholder(text)));

/** A key or label value, isolated from the text direction around it and truncated if it is long. Quotes reveal hidden spaces. */
export const userText = (text) => (/^\s|\s\s|\s$/.test(text)
  ? element("bdi", { title: text, class: "quoted" }, `“${text}”`) : element("bdi", { title: text }, text));

/** Content on a bar whose length is a fraction of the cell. */
export const bar = (share, ...content) =>
  element("div", { class: "bar", style: { "--share": Math.min(1, share).toFixed(3) } }, content);

/** The counts behind a change. The current one is omitted if it is the `shown` one, and not that up to an earlier time. */
export function comparedCounts(current, earlier, shown) {
  if (current === null || earlier === null) {
    return undefined;
  }
  // The badge says "from 0" already.
  if (Number(earlier) === 0 && Number(current) !== 0) {
    return current !== shown && ` to ${count(current)}`;
  }
  return [current !== shown && ` ${count(current)}`, " vs. ", element("span", { class: "earlier" }, count(earlier))];
}

/** The relative change between two counts that one query returned. */
export function changeBadge(current, earlier, metric) {
  if (current === null || earlier === null) {
    return "–";
  }
  const difference = Number(current) - Number(earlier);
  if (difference === 0) {
    return element("span", { class: "change" }, percent(0));
  }
  const isBetter = (difference < 0) === (metric.strategy === "min");
  return element("span", { class: `change ${isBetter ? "up" : "down"}` }, Number(earlier) === 0
    ? "from 0" : (difference > 0 ? "+" : "−") + percent(Math.abs(difference / Number(earlier))));
}
