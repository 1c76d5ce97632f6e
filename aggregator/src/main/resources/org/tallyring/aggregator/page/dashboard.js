// The dashboard: totals, chart, ranking and breakdowns of one namespace.

import { prefixedUrl } from "./api/http.js";
import { dimensionsOf } from "./api/namespaces.js";
import { breakdowns } from "./panels/breakdowns.js";
import { emptyState } from "./panels/empty-state.js";
import { ranking } from "./panels/ranking.js";
import { series } from "./panels/series.js";
import { recentAlerts } from "./panels/threshold-events.js";
import { tiles } from "./panels/tiles.js";
import { trending } from "./panels/trending.js";
import { h as element } from "./preact.js";
import { Explorer } from "./ui/explorer.js";
import { FilterForm } from "./ui/filter-form.js";
import { searchForm } from "./ui/search.js";
import { showPage } from "./ui/shell.js";
import { filterChips, periodControls } from "./ui/toolbar.js";

const SHOWN_FIRINGS = 4;

showPage(Explorer, {
  groups: [[ranking, tiles, series, breakdowns], [trending]],
  showsAlerts: true,
  adaptState: (state) => ({ ...state, key: undefined }),
  title: (view) => `${view.metric.name} · ${view.namespace.name} · Tallyring`,
  content: (view, panel, freshness) => [
    element("h1", { class: "visually-hidden" }, "Dashboard"),
    element("div", { class: "toolbar" }, searchForm(view), periodControls(view)),
    dimensionsOf(view).length > 0 && !view.isEmpty && element(FilterForm, { view }),
    filterChips(view),
    freshness,
    element("div", { class: "card overview" }, panel(tiles), panel(series)),
    emptyState(view),
    panel(ranking),
    panel(breakdowns),
    element("div", { class: "grid" }, panel(trending), !view.isEmpty && recentAlerts(view, SHOWN_FIRINGS,
      element("a", { id: "rules-link", href: prefixedUrl("/alerts", { namespace: view.namespace.name }) }, "Rules"))),
  ],
});
