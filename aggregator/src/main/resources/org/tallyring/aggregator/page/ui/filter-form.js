// The form that adds a filter on one or several values of a label or an attribute.

import { dimensionsOf, labelsOf } from "../api/namespaces.js";
import { MAX_ROWS } from "../api/query.js";
import { count } from "../format/numbers.js";
import { Component, h as element } from "../preact.js";
import { filterName, labelFilter, underFilter, withAncestors } from "../state/filters.js";
import { link, navigate } from "../state/url-state.js";
import { hint, userText } from "./cells.js";
import { select } from "./controls.js";

const SHOWN_VALUES = 100;
const CLEARED = { text: "", selected: [] };

const searchForm = (text) => text.toLowerCase().normalize("NFD").replace(/[\u0300-\u036f]/g, "");

export class FilterForm extends Component {
  state = { operator: "is", ...CLEARED };

  get #label() {
    const labels = dimensionsOf(this.props.view);
    return labels.includes(this.state.label) ? this.state.label : labels[0];
  }

  get #operators() {
    return ["is", "is not", ...(labelsOf(this.props.view.metric).includes(this.#label) ? [] : ["is under"])];
  }

  get #operator() {
    return this.#operators.includes(this.state.operator) ? this.state.operator : "is";
  }

  get #otherFilters() {
    return this.props.view.state.where.filter((filter) => filterName(filter) !== this.#label);
  }

  /** Values are shown only with the view and the label that they were listed for. */
  #isCurrent(listing) {
    return listing?.view === this.props.view && listing.by === this.#label;
  }

  /** Lists the top values. The server cannot search values, so a search reads the others page by page. */
  componentDidUpdate() {
    const { isOpen, listing, text } = this.state;
    if (isOpen && !this.#isCurrent(listing)) {
      this.setState(CLEARED);
      this.#list({ view: this.props.view, by: this.#label }, { k: MAX_ROWS });
    } else if (isOpen && text && listing.hasMore && !listing.isLoading && !listing.error) {
      this.#list(listing, { page_size: MAX_ROWS, page_token: listing.token });
    }
  }

  async #list(earlier, page) {
    const listing = { ...earlier, isLoading: true };
    this.setState({ listing });
    const result = await listing.view.query({ by: listing.by, where: this.#otherFilters, ...page }).then(({ rows, next_page_token: token }) => ({
      values: [...new Set([...(listing.values ?? []), ...rows.map(({ value }) => value)])],
      hasMore: page.k ? rows.length === page.k : Boolean(token),
      token,
    }), (error) => ({ error }));
    if (this.state.listing === listing && !listing.view.signal.aborted) {
      this.setState({ listing: { ...listing, ...result, isLoading: false } });
    }
  }

  #apply(event) {
    event.preventDefault();
    const { selected } = this.state;
    if (selected.length > 0) {
      const excludes = this.#operator === "is not";
      const filter = this.#operator === "is under" ? underFilter(this.#label, selected) : labelFilter(this.#label, selected, excludes);
      // An exclusion narrows the label's earlier filters. A choice of values replaces them.
      const earlier = excludes ? this.props.view.state.where : this.#otherFilters;
      this.base.open = false;
      this.base.querySelector("summary").focus();
      this.setState({ isOpen: false, listing: undefined });
      navigate(link({ where: [...new Set([...earlier, filter])] }));
    }
  }

  /** The first matches, and the values that were selected among earlier matches. */
  #choices({ values, hasMore, error }) {
    const { text, selected } = this.state;
    const part = searchForm(text.trim());
    const all = this.#operator === "is under" ? [...new Set(values.flatMap(withAncestors))] : values;
    const matches = all.filter((value) => searchForm(value).includes(part));
    // An attribute can have more values than the server returns in pages.
    const typed = error && text ? [text] : [];
    const toggle = ({ target: { value, checked } }) =>
      this.setState({ selected: checked ? [...selected, value] : selected.filter((other) => other !== value) });
    return [
      element("div", { class: "values", role: "group", "aria-label": "Values" },
        [...new Set([...typed, ...matches.slice(0, SHOWN_VALUES), ...selected])].map((value) => element("label", { key: value },
          element("input", { type: "checkbox", value, checked: selected.includes(value), onChange: toggle }), userText(value)))),
      hint(error ? `Only the top ${count(values.length)} values were searched, so type the whole value. ${error.message}`
        : hasMore && text ? "Searching…"
        : matches.length > SHOWN_VALUES ? `These are the top ${SHOWN_VALUES} values. Search to find the others.`
        : matches.length === 0 && `No ${text ? "matching " : ""}values in this period`),
    ];
  }

  render({ view }, { isOpen, listing, text }) {
    const current = this.#isCurrent(listing) ? listing : {};
    return element("details", { id: "add-filter", onToggle: ({ target }) => this.setState({ isOpen: target.open, listing: undefined }) },
      element("summary", {}, "Add a filter"),
      element("form", { onSubmit: (event) => this.#apply(event) },
        element("div", { class: "controls" },
          select({ "aria-label": "Filter by" }, dimensionsOf(view).map((name) => [name]), this.#label, (label) => this.setState({ label })),
          select({ "aria-label": "Operator" }, this.#operators.map((name) => [name]), this.#operator, (operator) => this.setState({ operator })),
          isOpen && element("input", {
            type: "search", "aria-label": "Search values", placeholder: "Search values", autocomplete: "off",
            value: text, onInput: ({ target }) => this.setState({ text: target.value }),
          }),
          element("button", {}, "Apply")),
        current.values ? this.#choices(current) : hint(current.error?.message ?? "Loading…")));
  }
}
