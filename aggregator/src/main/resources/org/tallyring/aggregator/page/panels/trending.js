// The keys that grow most in the current hour, whatever the page's period.

import { hasHistory, holdsEveryKey, keepsValues } from "../api/namespaces.js";
import { count } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { NO_PERIOD } from "../state/period.js";
import { placeholder } from "../ui/cells.js";
import { keyLink } from "./key-link.js";

const SHOWN = 4;

/** Lower scores are often chance. */
const MIN_SCORE = 3;

const load = async (view) => ({ trend: await view.query({ ...NO_PERIOD, trending: true, k: SHOWN }) });

const usual = ({ expected, change_percent: change }) =>
  (Number(expected) > 0 ? `usually ${count(expected)} (+${count(Math.round(change))}%)` : "usually none");

function render({ trend }, view) {
  const items = trend.items.filter(({ score }) => Number(score) >= MIN_SCORE);
  return element("ol", { class: "feed" }, items.map((item) =>
    element("li", { key: item.id }, keyLink(item.id, view, { score: "", order: "", period: { window: "hour" } }),
      element("small", {}, `${count(item.count)} so far, ${usual(item)}`))),
  items.length === 0 && element("li", {}, placeholder("No key is above its usual rate.")),
  trend.note && view.state.where.length === 0 && element("li", { class: "hint" }, trend.note));
}

export const trending = {
  section: { id: "trending", class: "card" },
  head: () => element("h2", {}, "Trending this hour"),
  load,
  render,
  isShown: (view) => !view.isEmpty && holdsEveryKey(view.metric) && hasHistory(view.metric) && !keepsValues(view.metric),
  minPauseMillis: 15_000,
};
