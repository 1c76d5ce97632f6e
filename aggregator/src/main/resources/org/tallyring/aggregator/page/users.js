// The funnel and the cohorts of a namespace that is keyed by user.

import { labelsOf } from "./api/namespaces.js";
import { breakdowns } from "./panels/breakdowns.js";
import { cohorts, renderCohortControls } from "./panels/cohorts.js";
import { renderEmptyState } from "./panels/empty-state.js";
import { funnel, renderFunnelControls } from "./panels/funnel.js";
import { byId, patch } from "./ui/dom.js";
import { explore } from "./ui/explorer.js";

explore({
  groups: [[funnel, cohorts], [breakdowns]],
  defaultDays: 63,
  adaptState: (state) => ({ ...state, key: undefined }),
  onView(view) {
    renderEmptyState(view);
    renderFunnelControls(view);
    renderCohortControls(view);
    patch(byId("breakdown-hint"), labelsOf(view.metric).length > 0
      && `Counts of ${view.metric.name}, not users. Select a value to filter the page.`);
  },
});
