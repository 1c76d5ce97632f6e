// Lists the REST routes of the OpenAPI document, each with a command to copy.

import { PREFIX, request } from "./api/http.js";
import { copy } from "./ui/clipboard.js";
import { byId, element } from "./ui/dom.js";
import { renderHeader, showWarning } from "./ui/shell.js";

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
  const button = element("button", { type: "button" }, "Copy");
  button.addEventListener("click", () => copy(text, button));
  return element("details", { class: "route" },
    element("summary", {}, element("code", {}, `${method.toUpperCase()} ${path}`), element("span", { class: "muted" }, ` ${operation.summary}`)),
    operation.description && element("p", {}, operation.description),
    element("div", { class: "command" }, element("pre", { tabindex: 0 }, text), button),
    parameters.length > 0 && element("dl", {}, parameters.map(({ name, description }) =>
      [element("dt", {}, element("code", {}, name)), element("dd", {}, description)])));
}

function render(api) {
  const routesByTag = new Map();
  for (const [path, methods] of Object.entries(api.paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      const [tag] = operation.tags;
      routesByTag.set(tag, [...(routesByTag.get(tag) ?? []), route(api, path, method, operation)]);
    }
  }
  byId("routes").replaceChildren(...[...routesByTag].map(([tag, routes]) =>
    element("section", { class: "card" }, element("h2", {}, tag), routes)));
}

renderHeader();
request("/openapi.json").then(render, (failure) => showWarning(failure.message));
