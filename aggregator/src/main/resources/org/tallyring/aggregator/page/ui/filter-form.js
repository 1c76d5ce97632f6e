// The form that adds a filter on one or several values of a label.

import { labelsOf } from "../api/namespaces.js";
import { MAX_ROWS } from "../api/query.js";
import { Component, h as element } from "../preact.js";
import { filterName, labelFilter } from "../state/filters.js";
import { link, navigate } from "../state/url-state.js";
import { userText } from "./cells.js";
import { select } from "./controls.js";

export class FilterForm extends Component {
  state = { operator: "is" };

  get #label() {
    const labels = labelsOf(this.props.view.metric);
    return labels.includes(this.state.label) ? this.state.label : labels[0];
  }

  get #otherFilters() {
    return this.props.view.state.where.filter((filter) => filterName(filter) !== this.#label);
  }

  /** Values are shown only with the view and the label that they were listed for. */
  #isCurrent(listing) {
    return listing?.view === this.props.view && listing.by === this.#label;
  }

  async componentDidUpdate() {
    if (this.state.isOpen && !this.#isCurrent(this.state.listing)) {
      const listing = { view: this.props.view, by: this.#label };
      this.setState({ listing });
      const result = await listing.view.query({ by: listing.by, k: MAX_ROWS, where: this.#otherFilters })
        .then(({ rows }) => ({ rows }), (error) => ({ error }));
      if (this.#isCurrent(listing) && !listing.view.signal.aborted) {
        this.setState({ listing: { ...listing, ...result } });
      }
    }
  }

  #apply(event) {
    event.preventDefault();
    const selected = new FormData(event.target).getAll("value");
    if (selected.length > 0) {
      const excludes = this.state.operator === "is not";
      // An exclusion narrows the label's earlier filters. A choice of values replaces them.
      const earlier = excludes ? this.props.view.state.where : this.#otherFilters;
      this.base.open = false;
      this.setState({ isOpen: false, listing: undefined });
      navigate(link({ where: [...new Set([...earlier, labelFilter(this.#label, selected, excludes)])] }));
    }
  }

  render({ view }, { operator, listing }) {
    const { rows, error } = this.#isCurrent(listing) ? listing : {};
    const choices = rows?.map(({ value }) =>
      element("label", { key: value }, element("input", { type: "checkbox", name: "value", value }), userText(value)));
    return element("details", { id: "add-filter", onToggle: ({ target }) => this.setState({ isOpen: target.open, listing: undefined }) },
      element("summary", {}, "Add a filter"),
      element("form", { onSubmit: (event) => this.#apply(event) },
        element("div", { class: "controls" },
          select({ "aria-label": "Label" }, labelsOf(view.metric).map((name) => [name]), this.#label, (label) => this.setState({ label })),
          select({ "aria-label": "Operator" }, [["is"], ["is not"]], operator, (selected) => this.setState({ operator: selected })),
          element("button", {}, "Apply")),
        element("div", { class: "values", role: "group", "aria-label": "Values" },
          rows?.length === 0 ? "No values in this period" : choices ?? error?.message ?? "Loading…")));
  }
}
