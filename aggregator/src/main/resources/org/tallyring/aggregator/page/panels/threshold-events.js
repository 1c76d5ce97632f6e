// The latest firings of a namespace's threshold rules, from the event stream.

import { url } from "../api/http.js";
import { count } from "../format/numbers.js";
import { formatTime } from "../format/times.js";
import { placeholder, userText } from "../ui/cells.js";
import { byId, element, patch } from "../ui/dom.js";

/** Ranges return their latest events in journal order, which after an import is not that of event time. */
const EVENTS_PER_RANGE = 50;

let namespace;
let limit;
let source;
let latest = [];

function render() {
  patch(byId("firing-list"), latest.map((event) => element("li", {},
    element("a", { href: url("/key", { namespace: namespace.name, metric: event.metric, key: event.key }) }, userText(event.key)),
    element("small", {}, `${event.rule} · ${count(event.count)} ${event.metric} · ${
      formatTime(event.event_time, namespace.time_zone ?? "UTC", "dateAndClock")}`))),
  latest.length === 0 && element("li", {}, placeholder("No rule has fired.")));
}

function receive(message) {
  const event = JSON.parse(message.data);
  // Delivery is at least once.
  const isDuplicate = latest.some(({ range, number }) => range === event.range && number === event.number);
  if (event.kind === "threshold_exceeded" && !isDuplicate) {
    latest = [event, ...latest].sort((a, b) => Date.parse(b.event_time) - Date.parse(a.event_time)).slice(0, limit);
    render();
  }
}

/** A hidden page releases its connection: browsers allow six per server. */
function connect() {
  source?.close();
  if (namespace && !document.hidden) {
    source = new EventSource(url("/v1/events",
      { namespace: namespace.name, kinds: "threshold_exceeded", kept: EVENTS_PER_RANGE, numbers: "text" }));
    source.onmessage = receive;
  }
}

document.addEventListener("visibilitychange", connect);

export function watchThresholdEvents(watched, shown) {
  const isOther = watched.name !== namespace?.name;
  [namespace, limit] = [watched, shown];
  if (isOther) {
    latest = [];
    render();
  }
  if (isOther || source?.readyState === EventSource.CLOSED) {
    connect();
  }
}
