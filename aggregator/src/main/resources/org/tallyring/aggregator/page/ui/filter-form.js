// The form that adds a filter on one or several values of a label.

import { labelsOf } from "../api/namespaces.js";
import { MAX_ROWS } from "../api/query.js";
import { filterName, labelFilter } from "../state/filters.js";
import { link, navigate } from "../state/url-state.js";
import { userText } from "./cells.js";
import { byId, element, patch, setOptions } from "./dom.js";

const label = element("select", { "aria-label": "Label" });
const operator = element("select", { "aria-label": "Operator" }, ["is", "is not"].map((name) => element("option", {}, name)));
const values = element("div", { class: "values", role: "group", "aria-label": "Values" });
const form = element("form", {}, element("div", { class: "controls" }, label, operator, element("button", {}, "Apply")), values);
const details = element("details", { id: "add-filter" }, element("summary", {}, "Add a filter"), form);

let shownView;

const otherFilters = () => shownView.state.where.filter((filter) => filterName(filter) !== label.value);

async function listValues() {
  const by = label.value;
  values.replaceChildren("Loading…");
  const choices = await shownView.query({ by, k: MAX_ROWS, where: otherFilters() }).then(
    ({ rows }) => rows.map(({ value }) => element("label", {}, element("input", { type: "checkbox", value }), userText(value))),
    (error) => error.message);
  if (by === label.value) {
    patch(values, choices.length > 0 ? choices : "No values in this period");
  }
}

details.addEventListener("toggle", () => details.open && listValues());
label.addEventListener("change", listValues);
form.addEventListener("submit", (event) => {
  event.preventDefault();
  const selected = [...values.querySelectorAll(":checked")].map(({ value }) => value);
  if (selected.length > 0) {
    details.open = false;
    // The toggle event comes after the form has opened again, and would discard a selection among these.
    values.replaceChildren();
    navigate(link({ where: [...otherFilters(), labelFilter(label.value, selected, operator.value === "is not")] }));
  }
});

export function renderFilterForm(view) {
  shownView = view;
  const labels = labelsOf(view.metric);
  if (!details.isConnected) {
    byId("filters").before(details);
  }
  details.hidden = labels.length === 0 || view.isEmpty;
  setOptions(label, labels.map((name) => [name]), labels.includes(label.value) ? label.value : labels[0]);
}
