// The dashboard: totals, chart, ranking and breakdowns of one namespace.

import { prefixedUrl } from "./api/http.js";
import { breakdowns } from "./panels/breakdowns.js";
import { renderEmptyState } from "./panels/empty-state.js";
import { ranking, renderRankingControls } from "./panels/ranking.js";
import { series } from "./panels/series.js";
import { watchThresholdEvents } from "./panels/threshold-events.js";
import { tiles } from "./panels/tiles.js";
import { trending } from "./panels/trending.js";
import { byId } from "./ui/dom.js";
import { explore } from "./ui/explorer.js";
import { renderFilterForm } from "./ui/filter-form.js";
import { renderSearch } from "./ui/search.js";

const SHOWN_FIRINGS = 4;

explore({
  groups: [[ranking, tiles, series, breakdowns], [trending]],
  adaptState: (state) => ({ ...state, key: undefined }),
  onView(view) {
    document.title = `${view.metric.name} · ${view.namespace.name} · Tallyring`;
    renderSearch(view);
    renderFilterForm(view);
    renderRankingControls(view);
    renderEmptyState(view);
    byId("firings").hidden = view.isEmpty;
    byId("rules-link").href = prefixedUrl("/alerts", { namespace: view.namespace.name });
    watchThresholdEvents(view.namespace, SHOWN_FIRINGS);
  },
});
