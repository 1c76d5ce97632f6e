// The latest firings of a namespace's threshold rules, from the event stream.

import { prefixedUrl } from "../api/http.js";
import { count } from "../format/numbers.js";
import { formatTime } from "../format/times.js";
import { h as element } from "../preact.js";
import { placeholder, userText } from "../ui/cells.js";

/** Ranges return their latest events in journal order, which after an import is not that of event time. */
const EVENTS_PER_RANGE = 50;
const RETAINED = 500;
const RENEWAL_MILLIS = 10_000;
const KINDS = ["threshold_exceeded", "threshold_recovered", "threshold_new_level"];

/** Links to the page of the key or total that an event or incident is about. */
export const keyLink = ({ name }, { metric, key }) =>
  element("a", { href: prefixedUrl(key ? "/key" : "/", { namespace: name, metric, key }) }, key ? userText(key) : "Total");

const idOf = ({ range, number }) => `${range} ${number}`;

function item(event, namespace) {
  const isNewLevel = event.kind === KINDS[2];
  const change = isNewLevel ? "new level of " : event.kind === KINDS[1] ? "recovered at " : event.drop ? "fell to " : "";
  return element("li", { key: idOf(event) },
    keyLink(namespace, event),
    element("small", {}, `${event.rule} · ${change}${count(event.count)} ${event.metric}${event.usual ? `, ${isNewLevel ? "formerly" : "usually"} ${count(event.usual)}` : ""} · ${
      formatTime(event.event_time, namespace.time_zone ?? "UTC", "dateAndClock")}`));
}

/** The card that lists the latest events of an `AlertFeed`. */
export const recentAlerts = ({ alerts: { events, status }, namespace }, limit, action) => element("section", { id: "firings", class: "card" },
  element("div", { class: "card-head" }, element("h2", {}, "Recent alerts"), action),
  element("ol", { id: "firing-list", class: "feed stacked" },
    events.slice(0, limit).map((event) => item(event, namespace)),
    status === "failed" ? element("li", { class: "error" }, "Cannot load the alerts. Retrying…")
      : events.length === 0 && element("li", {}, placeholder(status === "open" ? "No rule has fired." : "Loading…"))));

export class AlertFeed {
  /** The latest first. */
  events = [];

  /** `loading`, `open` or `failed`. */
  status = "loading";

  /** The events that the current stream has delivered. */
  #confirmed = new Set();
  #timer;
  #onChange;
  #namespace;
  #source;
  #frame;

  constructor(onChange) {
    this.#onChange = onChange;
  }

  /** The alerts of a metric, or of one of its keys. */
  of(metric, key) {
    return this.events.filter((event) => event.kind === KINDS[0] && event.metric === metric && (!key || event.key === key));
  }

  watch(namespace) {
    if (namespace !== this.#namespace) {
      this.close();
      this.#namespace = namespace;
      document.addEventListener("visibilitychange", this.#connect);
      this.#connect();
    }
  }

  close() {
    document.removeEventListener("visibilitychange", this.#connect);
    this.#source?.close();
    clearTimeout(this.#timer);
    this.#namespace = undefined;
    this.status = "loading";
    this.events = [];
  }

  /** A hidden page releases its connection: browsers allow six per server. */
  #connect = () => {
    this.#source?.close();
    clearTimeout(this.#timer);
    if (!document.hidden) {
      this.#confirmed.clear();
      this.#timer = setTimeout(this.#renew, RENEWAL_MILLIS);
      this.#source = new EventSource(prefixedUrl("/v1/events",
        { namespace: this.#namespace, kinds: KINDS.join(), kept: EVENTS_PER_RANGE, numbers: "text" }));
      this.#source.onmessage = ({ data }) => this.#receive(JSON.parse(data));
      this.#source.onopen = () => this.#change({ status: "open" });
      this.#source.onerror = () => this.#change({ status: "failed" });
    }
  };

  /** No event reports the deletion of a key, but a new stream omits its alerts. Browsers do not retry an HTTP error. */
  #renew = () => {
    const { readyState } = this.#source;
    if (readyState === EventSource.OPEN) {
      this.#change({ events: this.events.filter((event) => this.#confirmed.has(idOf(event))) });
    }
    if (readyState === EventSource.CLOSED || (readyState === EventSource.OPEN && this.events.length > 0)) {
      this.#connect();
    } else {
      this.#timer = setTimeout(this.#renew, RENEWAL_MILLIS);
    }
  };

  #change(fields) {
    Object.assign(this, fields);
    cancelAnimationFrame(this.#frame);
    this.#frame = requestAnimationFrame(this.#onChange);
  }

  #receive(event) {
    // Delivery is at least once.
    const isDuplicate = this.events.some(({ range, number }) => range === event.range && number === event.number);
    this.#confirmed.add(idOf(event));
    if (KINDS.includes(event.kind) && !isDuplicate) {
      this.#change({ events: [event, ...this.events].sort((a, b) => Date.parse(b.event_time) - Date.parse(a.event_time)).slice(0, RETAINED) });
    }
  }
}
