// Lists the REST routes of the OpenAPI document, each with a command to copy.

import { PREFIX, request } from "./api/http.js";
import { Component, h as element } from "./preact.js";
import { CopyButton } from "./ui/clipboard.js";
import { loadSession, main, showPage } from "./ui/shell.js";

/** A request that works as it is, built from the examples of the parameters. */
function command(method, path, operation, parameters) {
  const filled = parameters.filter((parameter) => parameter.in === "path")
    .reduce((target, { name, example }) => target.replace(`{${name}}`, encodeURIComponent(example)), path);
  const query = parameters.filter((parameter) => parameter.in === "query" && parameter.example)
    .map(({ name, example }) => [name, example]);
  const url = `${location.origin}${PREFIX}${filled}${query.length > 0 ? `?${new URLSearchParams(query)}` : ""}`;
  const body = operation.requestBody?.content["application/json"].example;
  return [
    `curl${operation.responses["200"].content["text/event-stream"] ? " -N" : ""}`,
    method === "get" || (method === "post" && body) ? "" : ` -X ${method.toUpperCase()}`,
    ` '${url}'`,
    body ? ` \\\n  -H 'content-type: application/json' -d '${JSON.stringify(body)}'` : "",
  ].join("");
}

function route(api, path, method, operation) {
  const resolve = (part) => (part.$ref ? part.$ref.slice(2).split("/").reduce((node, name) => node[name], api) : part);
  const parameters = (operation.parameters ?? []).map(resolve);
  const text = command(method, path, operation, parameters);
  return element("details", { class: "route" },
    element("summary", {}, element("code", {}, `${method.toUpperCase()} ${path}`), element("span", { class: "muted" }, ` ${operation.summary}`)),
    operation.description && element("p", {}, operation.description),
    element("div", { class: "command" }, element("pre", { tabindex: 0 }, text), element(CopyButton, { text }, "Copy")),
    parameters.length > 0 && element("dl", {}, parameters.map(({ name, description }) =>
      [element("dt", {}, element("code", {}, name)), element("dd", {}, description)])));
}

function sections(api) {
  const routesByTag = new Map();
  for (const [path, methods] of Object.entries(api.paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      const [tag] = operation.tags;
      routesByTag.set(tag, [...(routesByTag.get(tag) ?? []), route(api, path, method, operation)]);
    }
  }
  return [...routesByTag].map(([tag, routes]) => element("section", { class: "card" }, element("h2", {}, tag), routes));
}

class ApiPage extends Component {
  componentDidMount() {
    request("/openapi.json").then((api) => this.setState({ api }), (failure) => this.setState({ warning: failure.message }));
  }

  render(props, { api, warning }) {
    const anchor = (href, text) => element("a", { href }, text);
    return main({ warning },
      element("h1", {}, "REST API"),
      element("p", { class: "muted" }, "Each route has a ", element("code", {}, "curl"), " command for this server. See also the ",
        anchor("openapi.json", "OpenAPI document"), " and the ", anchor("metrics", "Prometheus metrics"), "."),
      element("div", { id: "routes" }, api && sections(api)));
  }
}

showPage(ApiPage, {}, { isPublic: true });
loadSession();
