// What all keys of each metric add up to, beside the same period a week before.

import { address, ask, copy, curl, metricPath } from "./questions.js";
import { element, number, write } from "./texts.js";

/** The `compare` parameter for a period, and its caption. All time has none. */
function comparison({ window }) {
  return window === "all" ? { name: "ever" }
    : window === "month" ? { compare: "period", name: "in the month before" }
      : { compare: "week", name: "a week before" };
}

/** A comparison cuts a period in progress, so the current total is a query of its own. */
async function describeEarlier(path, question) {
  const { compare, name } = comparison(question);
  if (!compare) {
    return name;
  }
  const { total, compared, scale } = await ask(path, { ...question, compare }).catch(() => ({}));
  if (!compared) {
    return "nothing retained to compare with";
  }
  return `${number(total, scale)} against ${number(compared.total, scale)} ${name}`;
}

function newItem(metric) {
  const total = element("button", "…", { type: "button", title: "copy as curl" });
  const item = element("li", [element("span", element("a", metric)), total, element("small")]);
  total.addEventListener("click", () => copy(total.dataset.command, total));
  return item;
}

async function show(item, namespace, { name: metric, labels }, question) {
  const [name, total, earlier] = item.children;
  const path = metricPath(namespace, metric, "total");
  total.dataset.command = curl(path, question);
  const hasLabel = !question.where || labels.includes(question.where.split("=")[0]);
  name.firstChild.href = address("/", { namespace, metric, ...question, where: hasLabel && question.where });
  if (!hasLabel) {
    write(total, "–");
    write(earlier, `no total with ${question.where}`);
    return;
  }
  try {
    const answer = await ask(path, question);
    write(total, number(answer.total, answer.scale));
    write(earlier, await describeEarlier(path, question));
  } catch {
    // Heavy hitters have no total.
    write(total, "–");
    write(earlier, "no total");
  }
}

/**
 * Shows the totals of some metrics, each in a place of its own.
 *
 * @param metrics their names, and the labels that a condition can be about
 */
export function showTotals(list, namespace, metrics, question) {
  const asked = JSON.stringify([namespace, metrics]);
  if (list.dataset.asked !== asked) {
    list.dataset.asked = asked;
    list.replaceChildren(...metrics.map(({ name }) => newItem(name)));
  }
  metrics.forEach((metric, place) => show(list.children[place], namespace, metric, question));
}
