// The commands that fill an empty metric.

import { namespacePath, PREFIX } from "../api/http.js";
import { keepsValues } from "../api/namespaces.js";
import { hasToken } from "../api/session.js";
import { h as element } from "../preact.js";

export function emptyState({ isEmpty, namespace, metric, session, progress }) {
  const options = `--server ${location.host} --namespace ${namespace.name} --metric ${metric.name}`;
  const needsUser = metric.strategy === "distinct";
  const value = keepsValues(metric) ? 42 : undefined;
  const event = JSON.stringify({ key: "oak-desk", metric: metric.name, user: needsUser ? "ada" : undefined, value });
  const authorization = hasToken(session) ? ' -H "authorization: Bearer $TOKEN"' : "";
  const commands = {
    "Record an increment": `deploy/bin/tally record oak-desk ${options}${needsUser ? " --user ada" : ""}${value ? ` --value ${value}` : ""}`,
    "Import a file": `deploy/bin/tally replay events.csv ${options} --key product --time time${needsUser ? " --user user" : ""}${value ? " --delta value" : ""}`,
    "Send an event over HTTP": `curl ${location.origin}${PREFIX}${namespacePath(namespace.name, "events")}${authorization} \\\n`
      + `  -H 'content-type: application/json' -d '${event}'`,
  };
  return isEmpty && !progress && element("section", { id: "empty", class: "card" }, [
    element("h2", {}, `No ${metric.name} yet`),
    element("p", { class: "muted" }, "Run one of these commands in your clone of Tallyring. If tally is installed, omit its directory. ",
      "The page updates when the first increment arrives."),
    Object.entries(commands).map(([title, command]) => [element("h3", {}, title), element("pre", { tabindex: 0 }, command)]),
  ]);
}
