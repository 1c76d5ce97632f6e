// The threshold rules of a namespace, and the webhooks that are told of them.

import { followCrossings } from "./crossings.js";
import { address, ask, change } from "./questions.js";
import { element, number, time, write } from "./texts.js";

const namespace = document.getElementById("namespace");
const warning = document.getElementById("warning");
const done = document.getElementById("done");
const ruleForm = document.getElementById("rule");

let namespaces = [];

const path = (what, name) =>
  ["/v1/namespaces", namespace.value, what, name].filter((part) => part !== undefined)
    .map((part, place) => place === 0 ? part : encodeURIComponent(part)).join("/");

const SILENT = "The server does not answer.";

/** Does something, and says why not if it cannot be done. */
async function attempt(task) {
  try {
    await task();
    write(warning, "");
  } catch (refusal) {
    write(warning, refusal.status ? refusal.message : SILENT);
  }
}

/** Looks again; what was refused before stays to be read. */
async function look() {
  if (!document.hidden && (warning.textContent === "" || warning.textContent === SILENT)) {
    await attempt(show);
  }
}

function removal(what, name) {
  const button = element("button", "Remove", { type: "button", "aria-label": `Remove ${name}` });
  button.addEventListener("click", () => attempt(async () => {
    await change("DELETE", path(what, name));
    write(done, `${name} is removed.`);
    await show();
  }));
  return element("td", button);
}

function condition(rule) {
  const period = rule.last ? `the last ${rule.last}` : rule.window === "all" ? "all time" : `one ${rule.window}`;
  return [
    rule.key ? element("bdi", rule.key) : "any key",
    ` has ${number(rule.limit)} ${rule.metric}${rule.where ? ` with ${rule.where}` : ""} in ${period}`,
    rule.above_usual ? `, and ${rule.above_usual} deviations more than is usual then` : "",
  ];
}

function state(webhook) {
  const sent = `${number(webhook.delivered)} taken`;
  const givenUp = webhook.given_up > 0 ? `, ${number(webhook.given_up)} given up` : "";
  const waiting = webhook.failing_since
    ? ` · waiting since ${time(webhook.failing_since)} UTC: ${webhook.failure}` : "";
  return sent + givenUp + waiting;
}

function fill(id, rows, none) {
  const body = document.querySelector(`#${id} tbody`);
  const width = document.querySelectorAll(`#${id} th`).length;
  const shown = JSON.stringify(rows.map((row) => row.known));
  // Left alone while nothing is new: somebody may be about to press a button in it.
  if (body.dataset.shown !== shown) {
    body.dataset.shown = shown;
    body.replaceChildren(...(rows.length > 0 ? rows.map((row) => element("tr", row.cells()))
      : [element("tr", element("td", none, { colspan: width }))]));
  }
}

async function show() {
  const [{ rules }, { webhooks }] = await Promise.all([ask(path("thresholds")), ask(path("webhooks"))]);
  fill("rules", rules.map((rule) => ({
    known: rule,
    cells: () => [element("th", rule.name, { scope: "row" }), element("td", condition(rule)), removal("thresholds", rule.name)],
  })), "no rule yet");
  fill("webhooks", webhooks.map((webhook) => ({
    known: webhook,
    cells: () => [
      element("th", webhook.name, { scope: "row" }), element("td", webhook.url),
      element("td", state(webhook)), removal("webhooks", webhook.name),
    ],
  })), "nobody is told yet");
}

function fromAddress() {
  namespace.value = new URLSearchParams(location.search).get("namespace") ?? namespaces[0]?.name;
  return startAgain();
}

function startAgain() {
  const metrics = namespaces.find((known) => known.name === namespace.value)?.metrics ?? [];
  ruleForm.elements.metric.replaceChildren(...metrics.map((metric) => element("option", metric.name)));
  followCrossings(document.getElementById("crossed"), namespace.value);
  return attempt(show);
}

ruleForm.addEventListener("submit", (event) => {
  event.preventDefault();
  const { name, metric, limit, window, key } = Object.fromEntries(new FormData(ruleForm));
  attempt(async () => {
    await change("PUT", path("thresholds", name), {
      metric, window, limit: Number(limit), ...(key ? { key } : {}),
    });
    write(done, `${name} is set.`);
    ruleForm.reset();
    await show();
  });
});

document.getElementById("webhook").addEventListener("submit", (event) => {
  event.preventDefault();
  const form = event.target;
  const { name, url } = Object.fromEntries(new FormData(form));
  attempt(async () => {
    const { secret } = await change("PUT", path("webhooks", name), { url });
    write(done, `${name} is set. The receiver checks its messages with ${secret}`);
    form.reset();
    await show();
  });
});

namespace.addEventListener("change", () => {
  history.pushState(null, "", address("/alerts", { namespace: namespace.value }));
  startAgain();
});
addEventListener("popstate", fromAddress);
document.addEventListener("visibilitychange", () =>
  followCrossings(document.getElementById("crossed"), namespace.value));

attempt(async () => {
  ({ namespaces } = await ask("/v1/namespaces"));
  namespace.replaceChildren(...namespaces.map((known) => element("option", known.name)));
  await fromAddress();
  setInterval(look, 5000);
});
