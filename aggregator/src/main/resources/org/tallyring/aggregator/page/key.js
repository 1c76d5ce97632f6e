// The page of one key.

import { ApiError, prefixedUrl } from "./api/http.js";
import { breakdowns } from "./panels/breakdowns.js";
import { deleteButton } from "./panels/delete-key.js";
import { keyAttributes } from "./panels/key-attributes.js";
import { neighbors } from "./panels/neighbors.js";
import { series } from "./panels/series.js";
import { tiles } from "./panels/tiles.js";
import { h as element } from "./preact.js";
import { link } from "./state/url-state.js";
import { userText } from "./ui/cells.js";
import { Explorer } from "./ui/explorer.js";
import { showPage } from "./ui/shell.js";
import { filterChips, periodControls } from "./ui/toolbar.js";

/** The dashboard as the user left it, or else with the state of this page. */
const dashboardUrl = ({ state }) => (state.from ? `${prefixedUrl("/")}?${new URLSearchParams(state.from)}` : link({ key: "" }, "/"));

showPage(Explorer, {
  groups: [[tiles, series, neighbors, breakdowns], [keyAttributes]],
  showsAlerts: true,
  adaptState(state) {
    if (!state.key) {
      throw new ApiError("The URL names no key. Select one on the dashboard.", 400, "BAD_KEY");
    }
    return { ...state, search: undefined, prefix: undefined };
  },
  title: (view) => `${view.state.key} · Tallyring`,
  content: (view, panel, freshness) => [
    element("a", { id: "back", href: dashboardUrl(view) }, "← All keys"),
    element("div", { class: "toolbar" },
      element("h1", { id: "key", class: "clamped" }, userText(view.state.key)),
      element("div", { class: "controls" }, periodControls(view), deleteButton(view, dashboardUrl(view)))),
    filterChips(view),
    freshness,
    element("div", { class: "card overview" }, panel(tiles), panel(series)),
    panel(keyAttributes),
    element("div", { class: "grid" }, panel(neighbors), panel(breakdowns)),
  ],
});
