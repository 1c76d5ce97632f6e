import { showBreakdowns } from "./breakdowns.js";
import { drawCourse } from "./courses.js";
import { followCrossings } from "./crossings.js";
import { address, ask, copy, curl, metricPath } from "./questions.js";
import { repeat, showSummary } from "./state.js";
import { element, incompleteness, number, quality, shown, time, write } from "./texts.js";
import { showTotals } from "./totals.js";

/** The server sends something each second; after so long without, the page is old. */
const SILENCE_MILLIS = 5000;

const form = document.getElementById("question");
const fields = form.elements;
const warning = document.getElementById("warning");
const truth = document.getElementById("truth");
const rows = document.querySelector("#ranking tbody");
const empty = document.getElementById("empty");

let namespaces = [];
let source;
let heardAt = performance.now();
let newest;
let problem = "";
let before;

/** By namespace, the metric to begin with. */
const first = new Map();

/** What came before is not known yet. */
function forgetBefore() {
  before = { of: "", ranks: new Map() };
}

/** The question as the address has it, in the words of REST. */
function fromAddress() {
  const given = new URLSearchParams(location.search);
  const namespace = given.get("namespace") ?? namespaces[0]?.name ?? "default";
  return {
    namespace,
    metric: given.get("metric") ?? first.get(namespace) ?? "",
    window: given.get("last") ? "last" : given.get("window") ?? "all",
    last: given.get("last") ?? "",
    at: given.get("at") ?? "",
    k: given.get("k") ?? "10",
    where: given.get("where") ?? "",
  };
}

/** What REST is asked for the form as it is. */
function parameters() {
  const isSpan = fields.window.value === "last";
  // Without a time a window would be the last that is final, and not the one of now.
  const at = fields.at.value || (isSpan ? "" : "current");
  return {
    window: isSpan ? "" : fields.window.value,
    last: isSpan ? fields.last.value || "1h" : "",
    at: fields.window.value === "all" ? "" : at,
    k: fields.k.value,
    where: labels().length > 0 ? fields.where.value : "",
  };
}

/** What a metric, or else that of the form, can be broken down by. */
function labels(name = fields.metric.value) {
  return namespaces.find((namespace) => namespace.name === fields.namespace.value)
    ?.metrics.find((metric) => metric.name === name)?.labels ?? [];
}

const path = (what) => metricPath(fields.namespace.value, fields.metric.value, what);

function options(select, names, chosen) {
  // A name that is not there is shown all the same: the answer says what is wrong with it.
  const all = names.includes(chosen) || !chosen ? names : [...names, chosen];
  select.replaceChildren(...all.map((name) => element("option", name)));
  select.value = chosen || all[0] || "";
}

function fillForm() {
  const question = fromAddress();
  options(fields.namespace, namespaces.map((namespace) => namespace.name), question.namespace);
  const { metrics = [], time_zone: zone = "UTC" } =
    namespaces.find((namespace) => namespace.name === question.namespace) ?? {};
  options(fields.metric, metrics.map((metric) => metric.name), question.metric);
  write(document.getElementById("clock"), `At (${zone}; empty is now)`);
  question.at = shown(question.at, zone);
  for (const name of ["window", "last", "at", "k", "where"]) {
    fields[name].value = question[name];
  }
  form.querySelector("[data-for=last]").hidden = question.window !== "last";
  form.querySelector("[data-for=at]").hidden = question.window === "all";
  form.querySelector("[data-for=where]").hidden = labels().length === 0;
}

function showMovement(item) {
  const was = before.ranks.get(item.id);
  if (was === undefined) {
    return ["", ""];
  }
  const gained = was === 0 ? undefined : was - item.rank;
  return gained === undefined ? ["new", "not in the period before"]
    : gained > 0 ? [`▲ ${gained}`, `up ${gained}`]
    : gained < 0 ? [`▼ ${-gained}`, `down ${-gained}`]
    : ["–", "same place"];
}

function newRow() {
  const bar = element("span");
  const row = element("tr", [
    element("td", [], { class: "number" }),
    element("td", element("span"), { class: "move" }),
    element("td", element("a", element("bdi"))),
    element("td", bar, { class: "bar" }),
    element("td", [], { class: "course" }),
    element("td", [], { class: "number count" }),
  ]);
  return row;
}

function showRow(row, item, best, scale) {
  const [rank, move, key, bar, course, count] = row.cells;
  write(rank, String(item.rank));
  const [text, spoken] = showMovement(item);
  write(move.firstChild, text);
  move.firstChild.title = spoken;
  const link = key.firstChild;
  const isSameKey = !write(link.firstChild, item.id);
  link.title = item.id;
  link.href = address("/key", {
    namespace: fields.namespace.value, metric: fields.metric.value, key: item.id,
  });
  bar.firstChild.style.width = `${best > 0 ? Math.max(0, (100 * item.count) / best) : 0}%`;
  drawCourse(course, path("series"), item.id);
  const isFresh = write(count, number(item.count, scale)) && isSameKey;
  count.classList.toggle("fresh", isFresh);
}

function showRanking(answer) {
  while (rows.rows.length > answer.items.length) {
    rows.lastChild.remove();
  }
  answer.items.forEach((item, place) => {
    const row = rows.rows[place] ?? rows.appendChild(newRow());
    showRow(row, item, answer.items[0].count, answer.scale);
  });
  empty.hidden = answer.items.length > 0;
}

function showTruth() {
  const silence = performance.now() - heardAt;
  const old = newest && silence > SILENCE_MILLIS
    ? `No word from the server for ${Math.round(silence / 1000)} s: these counts are of ${time(newest.as_of, true).slice(11)} UTC.`
    : "";
  write(warning, old || problem || (newest ? incompleteness(newest) : ""));
  write(truth, newest ? quality(newest) : "");
}

/** Fetches the ranks in the previous period whenever the period changes or a key appears. */
async function compare(answer) {
  const of = JSON.stringify([path(""), parameters(), answer.start]);
  const isKnown = of === before.of && answer.items.every(({ id }) => before.ranks.has(id));
  if (isKnown || before.isLoading || answer.start === null) {
    return;
  }
  const loading = { of, ranks: of === before.of ? before.ranks : new Map(), isLoading: true };
  before = loading;
  const { items = [], compared } =
    await ask(path("top-k"), { ...parameters(), compare: "previous" }).catch(() => ({}));
  const hasCounts = compared && compared.total_count !== 0;
  items.forEach((item) => loading.ranks.set(item.id, hasCounts ? item.compared.rank : undefined));
  loading.isLoading = false;
  if (before === loading) {
    showRanking(newest);
  }
}

function hear(answer) {
  heardAt = performance.now();
  problem = "";
  // A label comes without the items. What it does not say any more does not hold any more.
  newest = { items: newest?.items ?? [], ...answer };
  showTruth();
}

/** Follows the ranking that the form asks for. */
function follow() {
  source?.close();
  if (document.hidden) {
    return;
  }
  heardAt = performance.now();
  const opened = new EventSource(address(path("top-k/stream"), parameters()));
  source = opened;
  opened.addEventListener("ranking", (event) => {
    hear(JSON.parse(event.data));
    showRanking(newest);
    compare(newest);
  });
  opened.addEventListener("label", (event) => hear(JSON.parse(event.data)));
  opened.addEventListener("failure", (event) => {
    heardAt = performance.now();
    problem = JSON.parse(event.data).message;
    showTruth();
  });
  opened.onerror = async () => {
    if (opened.readyState !== EventSource.CLOSED) {
      problem = "The connection to the server is cut; trying again.";
    } else {
      // The browser does not say why it was refused, so the question is asked once more.
      const why = await ask(path("top-k"), parameters()).then(() => "", (refusal) => refusal.message);
      if (source !== opened) {
        return;
      }
      problem = why;
      setTimeout(() => { if (source === opened) { follow(); } }, 2000);
    }
    showTruth();
  };
}

/** Says why a ranking may be empty: it is only a part that is asked for, or nothing is counted at all. */
function explainEmptiness() {
  const metric = fields.metric.value;
  const { window, where } = parameters();
  const isPart = window !== "all" || Boolean(where);
  write(document.getElementById("nothing"), isPart
    ? `Nothing is counted in ${metric}${where ? ` with ${where}` : ""}${window === "all" ? "" : " in this period"}.`
    : `Nothing is counted in ${metric} yet. Three ways to change that:`);
  const more = document.getElementById("more");
  more.hidden = !isPart;
  more.firstChild.href = address("/", { namespace: fields.namespace.value, metric });
  empty.querySelector("pre").hidden = isPart;
}

function showHowToFill() {
  const metric = fields.metric.value;
  const where = `--server ${location.host} --namespace ${fields.namespace.value} --metric ${metric}`;
  const event = JSON.stringify({ key: "oak-desk", metric });
  write(empty.querySelector("pre"), [
    `curl ${location.origin}/v1/namespaces/${fields.namespace.value}/events \\\n  -d '${event}'`,
    `tally record oak-desk ${where}`,
    `tally replay FILE.csv ${where}`,
  ].join("\n"));
}

/** Begins with a metric in which something is counted, where the address names none. */
async function chooseFirst() {
  const { namespace, metric } = fromAddress();
  const { metrics = [] } = namespaces.find(({ name }) => name === namespace) ?? {};
  for (const { name } of metric || metrics.length === 1 ? [] : metrics) {
    // Heavy hitters have no total, but may have counts.
    const { total } = await ask(metricPath(namespace, name, "total"), { window: "all" }).catch(() => ({}));
    if (total !== 0) {
      first.set(namespace, name);
      return;
    }
  }
}

function startAgain() {
  fillForm();
  explainEmptiness();
  showHowToFill();
  forgetBefore();
  newest = undefined;
  problem = "";
  rows.replaceChildren();
  empty.hidden = true;
  showTruth();
  follow();
  showTrending();
  totals();
  breakdowns();
  followCrossings(document.getElementById("crossed"), fields.namespace.value);
}

function totals() {
  const { window, last, at, where } = parameters();
  const metrics = [...fields.metric.options].map(({ value: name }) => ({ name, labels: labels(name) }));
  showTotals(document.getElementById("totals"), fields.namespace.value, metrics, { window, last, at, where });
}

/** The address of the form's question with another condition. */
const here = (where) => address("/", {
  namespace: fields.namespace.value, metric: fields.metric.value, ...parameters(), where,
});

function breakdowns() {
  const { window, last, at, where } = parameters();
  showBreakdowns(
    document.getElementById("labels"), path("top-k"), labels(), { window, last, at, where }, here);
}

async function showTrending() {
  const list = document.getElementById("trending");
  const answer = await ask(path("trending"), { k: "5" }).catch(() => ({ items: [] }));
  const items = answer.items.map((item) =>
    element("li", [
      element("bdi", item.id),
      " ",
      element("small", `${number(item.count, answer.scale)}, before ${number(Math.round(item.baseline_mean * 10) / 10)} ${
        answer.baseline_weeks ? "at this hour of the week" : "an hour"}`),
    ]));
  list.replaceChildren(...(items.length > 0 ? items : [element("li", "nothing rises at the moment", { class: "none" })]));
}

form.addEventListener("submit", (event) => event.preventDefault());
form.addEventListener("change", (event) => {
  if (!form.reportValidity()) {
    return;
  }
  if (event.target.name === "namespace") {
    fields.metric.value = "";
  }
  history.pushState(null, "", here(parameters().where));
  chooseFirst().finally(startAgain);
});
addEventListener("popstate", startAgain);
document.addEventListener("visibilitychange", () => {
  follow();
  followCrossings(document.getElementById("crossed"), fields.namespace.value);
});
document.getElementById("copy").addEventListener("click", (event) =>
  copy(curl(path("top-k"), parameters()), event.target));

repeat(async () => {
  const list = document.getElementById("cluster");
  await ask("/v1/cluster").then((cluster) => showSummary(list, cluster), () => {});
}, 2000);
setInterval(showTruth, 1000);
setInterval(() => { if (!document.hidden) { totals(); breakdowns(); } }, 5000);
setInterval(() => { if (!document.hidden) { showTrending(); } }, 30_000);

ask("/v1/namespaces")
  .then((answer) => { namespaces = answer.namespaces; }, (refusal) => { problem = refusal.message; })
  .then(chooseFirst)
  .finally(startAgain);
