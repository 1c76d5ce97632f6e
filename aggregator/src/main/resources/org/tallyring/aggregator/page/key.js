// The page of one key.

import { ApiError } from "./api/http.js";
import { breakdowns } from "./panels/breakdowns.js";
import { renderDeleteButton } from "./panels/delete-key.js";
import { neighbors } from "./panels/neighbors.js";
import { series } from "./panels/series.js";
import { watchThresholdEvents } from "./panels/threshold-events.js";
import { tiles } from "./panels/tiles.js";
import { link } from "./state/url-state.js";
import { userText } from "./ui/cells.js";
import { byId, patch } from "./ui/dom.js";
import { explore } from "./ui/explorer.js";

explore({
  groups: [[tiles, series, neighbors, breakdowns]],
  adaptState(state) {
    if (!state.key) {
      throw new ApiError("The URL names no key. Select one on the dashboard.", 400, "BAD_KEY");
    }
    return { ...state, contains: undefined, prefix: undefined };
  },
  onView(view) {
    watchThresholdEvents(view.namespace, 0);
    document.title = `${view.state.key} · Tallyring`;
    patch(byId("key"), userText(view.state.key));
    byId("back").href = link({ key: "" }, "/");
    renderDeleteButton(view);
  },
});
