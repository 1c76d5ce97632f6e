// The funnel and the cohorts of a namespace that is keyed by user.

import { breakdowns } from "./panels/breakdowns.js";
import { cohorts } from "./panels/cohorts.js";
import { emptyState } from "./panels/empty-state.js";
import { funnel, selectSteps } from "./panels/funnel.js";
import { h as element } from "./preact.js";
import { hint } from "./ui/cells.js";
import { Explorer } from "./ui/explorer.js";
import { showPage } from "./ui/shell.js";
import { filterChips, periodControls } from "./ui/toolbar.js";

showPage(Explorer, {
  groups: [[funnel, cohorts], [breakdowns]],
  defaultDays: 63,
  adaptState: (state) => ({ ...state, key: undefined }),
  prepare: selectSteps,
  content: (view, panel, freshness) => [
    element("div", { class: "toolbar" },
      element("h1", {}, "Users ", element("small", {}, "Each key of the namespace counts as one user.")),
      periodControls(view, { compares: false })),
    filterChips(view),
    freshness,
    emptyState(view),
    panel(funnel),
    panel(cohorts),
    panel(breakdowns),
    breakdowns.isShown(view) && !view.expiry && hint(`Counts of ${view.metric.name}, not users. Select a value to filter the page.`),
  ],
});
