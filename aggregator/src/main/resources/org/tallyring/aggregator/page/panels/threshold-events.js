// The latest firings of a namespace's threshold rules, from the event stream.

import { prefixedUrl } from "../api/http.js";
import { count } from "../format/numbers.js";
import { formatTime } from "../format/times.js";
import { h as element } from "../preact.js";
import { placeholder, userText } from "../ui/cells.js";

/** Ranges return their latest events in journal order, which after an import is not that of event time. */
const EVENTS_PER_RANGE = 50;
const RETAINED = 500;
const KINDS = ["threshold_exceeded", "threshold_recovered", "threshold_new_level"];

/** Links to the page of the key or total that an event or incident is about. */
export const keyLink = ({ name }, { metric, key }) =>
  element("a", { href: prefixedUrl(key ? "/key" : "/", { namespace: name, metric, key }) }, key ? userText(key) : "Total");

function item(event, namespace) {
  const isNewLevel = event.kind === KINDS[2];
  const change = isNewLevel ? "new level of " : event.kind === KINDS[1] ? "recovered at " : event.drop ? "fell to " : "";
  return element("li", { key: `${event.range} ${event.number}` },
    keyLink(namespace, event),
    element("small", {}, `${event.rule} · ${change}${count(event.count)} ${event.metric}${event.usual ? `, ${isNewLevel ? "formerly" : "usually"} ${count(event.usual)}` : ""} · ${
      formatTime(event.event_time, namespace.time_zone ?? "UTC", "dateAndClock")}`));
}

/** The card that lists the latest events of an `AlertFeed`. */
export const recentAlerts = ({ alerts: { events }, namespace }, limit, action) => element("section", { id: "firings", class: "card" },
  element("div", { class: "card-head" }, element("h2", {}, "Recent alerts"), action),
  element("ol", { id: "firing-list", class: "feed stacked" },
    events.slice(0, limit).map((event) => item(event, namespace)),
    events.length === 0 && element("li", {}, placeholder("No rule has fired."))));

export class AlertFeed {
  /** The latest first. */
  events = [];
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
    } else if (this.#source?.readyState === EventSource.CLOSED) {
      this.#connect();
    }
  }

  close() {
    document.removeEventListener("visibilitychange", this.#connect);
    this.#source?.close();
    this.#namespace = undefined;
    this.events = [];
  }

  /** A hidden page releases its connection: browsers allow six per server. */
  #connect = () => {
    this.#source?.close();
    if (!document.hidden) {
      this.#source = new EventSource(prefixedUrl("/v1/events",
        { namespace: this.#namespace, kinds: KINDS.join(), kept: EVENTS_PER_RANGE, numbers: "text" }));
      this.#source.onmessage = ({ data }) => this.#receive(JSON.parse(data));
    }
  };

  #receive(event) {
    // Delivery is at least once.
    const isDuplicate = this.events.some(({ range, number }) => range === event.range && number === event.number);
    if (KINDS.includes(event.kind) && !isDuplicate) {
      this.events = [event, ...this.events].sort((a, b) => Date.parse(b.event_time) - Date.parse(a.event_time)).slice(0, RETAINED);
      cancelAnimationFrame(this.#frame);
      this.#frame = requestAnimationFrame(this.#onChange);
    }
  }
}
