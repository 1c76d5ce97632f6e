// The cluster page: the status, write charts, ranges, storage and the controller's decisions.

import { request, revokesData } from "./api/http.js";
import { count } from "./format/numbers.js";
import { formatTime } from "./format/times.js";
import { problems, statusDetails } from "./panels/cluster-status.js";
import { ring } from "./panels/ring.js";
import { loadStorage, rejectionCard, storageTable } from "./panels/storage.js";
import { addSample, STATUS_MILLIS, writeCharts } from "./panels/write-charts.js";
import { Component, h as element } from "./preact.js";
import { hint, numberCell, numberHeading, placeholder, ruledTable, scrolling } from "./ui/cells.js";
import { pause, poll } from "./ui/polling.js";
import { loadSession, main, showPage } from "./ui/shell.js";

const TOPOLOGY_MILLIS = 2000;

/** These requests reach every shard. */
const STATISTICS_MILLIS = 10_000;
const TYPING_MILLIS = 350;
const SHOWN_DECISIONS = 8;

const figure = (value) => numberCell(value === undefined ? "–" : count(value));

const isMoving = (range) => Boolean(range.assigned) && range.assigned !== range.owner;

function rangeRow(range, statistics) {
  const { keys, increments_per_second: rate, copies } = statistics.find((each) => each.range === range.range_id) ?? {};
  const state = range.serving ? (range.unwritable ? "read-only" : "serving") : "unavailable";
  return element("tr", { key: range.range_id },
    element("th", { scope: "row" }, String(range.range_id)),
    element("td", {}, range.owner || "–"),
    element("td", { class: state !== "serving" && "down" }, state, isMoving(range) && `, moving to ${range.assigned}`),
    [range.epoch, keys, rate, copies, range.stored_replicas ?? undefined].map(figure));
}

const rangeTable = (cluster, statistics = []) => [
  scrolling("Ranges", ruledTable("range-rows",
    ["Range", "Owner", "State", ...["Epoch", "Keys", "Mean rate", "New replicas", "Stored replicas"].map(numberHeading)],
    cluster.ranges.map((range) => rangeRow(range, statistics)))),
  hint("The mean rate is in increments per second, over the last minute. New replicas are those of each new entry. ",
    "Stored replicas are the fewest that any of the range's data has on running bookies."),
];

const decisionList = ({ decisions }) => element("ol", { id: "decisions", class: "feed stacked" },
  decisions.slice(0, SHOWN_DECISIONS).map((decision) => element("li", {},
    decision.reason, element("small", {}, `${formatTime(decision.time, "UTC", "dateAndClock")} UTC, by ${decision.controller}`))),
  decisions.length === 0 && element("li", {}, placeholder("The controller has made no decision yet.")));

const errorOf = ({ failure }) => element("p", { class: "error" },
  failure?.reason === "NOT_PERMITTED" ? "These details need the role read:*." : failure?.message);

function statusSections({ value, failure }) {
  const verdict = value ? ["The cluster is ", element("span", { class: value.status.verdict }, value.status.verdict)] : "Status";
  return [
    element("section", { class: "card" },
      element("h2", { id: "verdict", "aria-live": "polite" }, failure ? "The status is unknown" : verdict),
      value && problems(value.status, value.rebalanceSize),
      errorOf({ failure })),
    value?.status.nodes.length > 0 && [statusDetails(value.status), writeCharts(value.samples)],
  ];
}

/** Each part of the state has the latest `value` of a request, and the `failure` of its latest attempt. */
class ClusterPage extends Component {
  state = { topology: {}, health: {}, statistics: {}, storage: {}, decisions: {} };
  #controllers = {};

  componentDidMount() {
    this.#watch("topology", (signal) => request("/v1/cluster", { signal }), TOPOLOGY_MILLIS);
    this.#watch("health", (signal) => this.#loadHealth(signal), STATUS_MILLIS);
    this.#watchStorage("");
    this.#watch("statistics", (signal) => request("/v1/ranges", { signal }));
    this.#watch("decisions", (signal) => request("/v1/decisions", { signal }));
  }

  componentWillUnmount() {
    Object.values(this.#controllers).forEach((controller) => controller.abort());
  }

  /** Polls one part of the state, in place of its earlier poll. */
  #watch(part, load, pauseMillis = STATISTICS_MILLIS) {
    this.#controllers[part]?.abort();
    this.#controllers[part] = new AbortController();
    const { signal } = this.#controllers[part];
    poll(() => load(signal).then(
      (value) => this.setState({ [part]: { value } }),
      (failure) => signal.aborted || this.setState({ [part]: { failure, value: revokesData(failure) ? undefined : this.state[part].value } })),
    pauseMillis, signal);
  }

  #watchStorage(filter) {
    this.#watch("storage", (signal) => pause(filter ? TYPING_MILLIS : 0).then(() => loadStorage(filter, signal)));
  }

  async #loadHealth(signal) {
    const status = await request("/v1/status", { signal });
    const { samples = [], rebalanceSize = 0 } = this.state.health.value ?? {};
    const left = status.ranges_to_move ?? 0;
    return { status, samples: addSample(samples, status.nodes), rebalanceSize: left === 0 ? 0 : Math.max(rebalanceSize, left) };
  }

  render(props, { topology: { value: cluster, failure }, health, statistics, storage, decisions }) {
    const warning = failure ? `${failure.message} The state below may be stale. Retrying…`
      : cluster?.out_of_touch && "The shards are disconnected from ZooKeeper, so the ranges below show their last known state.";
    return main({ warning },
      element("h1", {}, "Cluster ", element("small", { id: "cluster-name" }, cluster?.cluster)),
      statusSections(health),
      element("div", { class: "columns" },
        element("div", {},
          element("section", { id: "ranges", class: "card" },
            element("h2", {}, "Ranges"), cluster && rangeTable(cluster, statistics.value?.ranges), errorOf(statistics)),
          element("section", { id: "storage", class: "card" },
            element("h2", {}, "Memory and disk"),
            element("input", {
              id: "storage-filter", type: "search", "aria-label": "Search namespaces", placeholder: "Search namespaces", autocomplete: "off",
              onInput: ({ target }) => this.#watchStorage(target.value.trim().toLowerCase()),
            }),
            storage.value && storageTable(storage.value),
            errorOf(storage))),
        element("div", {},
          cluster && ring(cluster),
          storage.value && rejectionCard(storage.value),
          element("section", { class: "card" },
            element("h2", {}, "Controller decisions"), decisions.value && decisionList(decisions.value), errorOf(decisions)))));
  }
}

showPage(ClusterPage);
loadSession();
