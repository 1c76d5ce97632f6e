// How the counts of a metric spread over the values of its labels.

import { ask } from "./questions.js";
import { element, number } from "./texts.js";

const share = (count, total) => (total > 0 && count >= 0 ? `${((100 * count) / total).toFixed(1)} %` : "");

function newRow(value, count, { total, scale }) {
  return element("tr", [
    element("th", value, { scope: "row" }),
    element("td", number(count, scale), { class: "number" }),
    element("td", share(count, total), { class: "number" }),
  ]);
}

function newTable(label, answer, linkTo) {
  const rows = answer.rows.map(({ value, count }) =>
    newRow(element("a", element("bdi", value), { href: linkTo(`${label}=${value}`) }), count, answer));
  if (answer.others !== 0) {
    rows.push(newRow("others", answer.others, answer));
  }
  return element("table", [element("caption", `by ${label}`), element("tbody", rows)]);
}

/**
 * Shows the best values of each label. A value is a link to what it alone has.
 *
 * @param linkTo the address of a condition such as country=DE
 */
export async function showBreakdowns(section, path, labels, question, linkTo) {
  section.hidden = labels.length === 0;
  const asked = JSON.stringify([path, labels, question]);
  section.dataset.asked = asked;
  const answers = await Promise.all(
    labels.map((by) => ask(path, { ...question, by, k: "5" }).catch(() => ({ rows: [], others: 0, total: 0 }))));
  if (section.dataset.asked === asked) {
    section.querySelector("div").replaceChildren(...labels.map((label, i) => newTable(label, answers[i], linkTo)));
  }
}
