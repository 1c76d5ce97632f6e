// The keys that reached the limit of a threshold rule last.

import { address } from "./questions.js";
import { element, number, time } from "./texts.js";

const SHOWN = 5;

let source;
let newest = [];

function show(list) {
  const items = newest.map((event) => element("li", [
    element("bdi", event.key),
    element("small", `${number(event.count, event.scale)} ${event.metric} · ${event.rule} · ${time(event.event_time)} UTC`),
  ]));
  list.replaceChildren(...(items.length > 0 ? items : [element("li", "no rule was crossed", { class: "none" })]));
}

/** Follows the crossings of a namespace, while somebody looks. */
export function followCrossings(list, namespace) {
  source?.close();
  newest = [];
  show(list);
  if (document.hidden) {
    return;
  }
  source = new EventSource(address("/v1/events", { namespace, kinds: "threshold_exceeded", kept: String(SHOWN) }));
  source.onmessage = (message) => {
    const event = JSON.parse(message.data);
    const isKnown = newest.some((known) => known.range === event.range && known.number === event.number);
    if (event.kind === "threshold_exceeded" && !isKnown) {
      newest = [event, ...newest]
        .sort((one, other) => other.journal_time.localeCompare(one.journal_time)).slice(0, SHOWN);
      show(list);
    }
  };
}
