// The open incidents, threshold rules and webhooks of a namespace. Only admins can change them, or see the webhooks.

import { namespacePath, request, revokesData } from "./api/http.js";
import { isAdmin } from "./api/session.js";
import { count } from "./format/numbers.js";
import { formatTime } from "./format/times.js";
import { NEW_RULE, RULE_FIELD_NAMES, ruleFields, ruleOf, ruleValues } from "./panels/rule-form.js";
import { AlertFeed, keyLink, recentAlerts } from "./panels/threshold-events.js";
import { Component, h as element } from "./preact.js";
import { hint, placeholderRow, ruledTable, scrolling, userText } from "./ui/cells.js";
import { ConfirmButton } from "./ui/confirm-button.js";
import { poll } from "./ui/polling.js";
import { loadContext, main, showPage } from "./ui/shell.js";

const REFRESH_MILLIS = 5000;
const SHOWN_FIRINGS = 10;
const NAME = /^[a-z0-9][a-z0-9_-]*$/;

const localTime = (time, namespace) => formatTime(time, namespace.time_zone ?? "UTC", "dateAndClock");

const prose = (...content) => element("td", { class: "prose" }, content);

function condition(rule) {
  const period = rule.last ? `the last ${rule.last}` : rule.window === "all" ? "all time" : `one ${rule.window}`;
  const what = `${rule.metric}${rule.where ? ` with ${rule.where}` : ""} in ${period}`;
  const deviations = rule.above_usual ?? rule.below_usual;
  const percent = rule.above_percent ?? rule.below_percent;
  return [
    rule.total ? "the total" : rule.key ? userText(rule.key) : "any key",
    deviations ? ` is ${deviations} standard deviations ${rule.above_usual ? "above" : "below"} its usual ${what}`
      : percent ? ` ${rule.above_percent ? "reaches" : "falls below"} ${percent}% of its usual ${what}`
      : rule.below ? ` falls below ${count(rule.below)} ${what}` : ` reaches ${count(rule.limit)} ${what}`,
    (deviations || percent) && Number(rule.limit) > 0 && `, and ${rule.above_usual || rule.above_percent ? "has" : "usually has"} at least ${count(rule.limit)}`,
    rule.weeks && `; compares with ${rule.weeks} weeks`,
    rule.rearm_below && `; re-arms below ${count(rule.rearm_below)}`,
    rule.max_age && `; ignores windows older than ${rule.max_age}`,
    rule.recovery && "; reports the recovery",
  ];
}

function deliveryState(webhook, namespace) {
  return [
    `${count(webhook.delivered)} delivered`,
    Number(webhook.given_up) > 0 && `, ${count(webhook.given_up)} dropped`,
    webhook.failing_since && element("small", { class: "down" }, `Failing since ${localTime(webhook.failing_since, namespace)}: ${webhook.failure}`),
  ];
}

/** A filter keeps the name of a removed rule, so that the webhook does not get all other alerts instead. */
const isSilent = (webhook, rules) => webhook.rules?.length > 0 && !rules.some(({ name }) => webhook.rules.includes(name));

function ruleFilter(webhook, rules) {
  const names = webhook.rules?.map((name) => (rules.some((rule) => rule.name === name) ? name : `${name} (removed)`));
  return element("small", { class: isSilent(webhook, rules) && "down" },
    names?.length > 0 ? `Only the rules: ${names.join(", ")}.` : "All rules.", isSilent(webhook, rules) && " It receives no alerts.");
}

const removalWarnings = (rule, { rules, webhooks }) => webhooks.filter((webhook) => webhook.rules?.includes(rule.name)).map((webhook) =>
  element("p", {}, isSilent(webhook, rules.filter((other) => other !== rule))
    ? `The webhook ${webhook.name} will receive no alerts, because its filter has no other rule.`
    : `The filter of the webhook ${webhook.name} names this rule.`));

const RULES = {
  noun: "rule",
  plural: "rules",
  collection: "thresholds",
  title: "Threshold rules",
  headings: ["Fires when"],
  cells: (rule) => prose(condition(rule)),
  newValues: NEW_RULE,
  valuesOf: ruleValues,
  fields: ruleFields,
  fieldNames: RULE_FIELD_NAMES,
  bodyOf: ruleOf,
  editWarning: "Saving any change ends the rule's open incidents without a message, so it can fire for them again.",
  removalWarnings,
};

const WEBHOOKS = {
  noun: "webhook",
  plural: "webhooks",
  collection: "webhooks",
  title: "Webhooks",
  headings: ["URL", "Delivery"],
  cells: (webhook, { namespace, rules }) => [prose(webhook.url, ruleFilter(webhook, rules)), prose(deliveryState(webhook, namespace))],
  newValues: {},
  valuesOf: ({ name, url, rules = [] }) => ({ name, url, rules: rules.join(", ") }),
  fields: () => [
    { name: "url", label: "URL", type: "url", required: true, placeholder: "http://127.0.0.1:8080/alerts" },
    { name: "rules", label: "Rules, separated by commas", placeholder: "all" },
  ],
  // A PUT replaces the settings that the form lacks.
  bodyOf: ({ url, rules }, { format } = {}) => ({ url, rules: rules.split(/[\s,]+/).filter(Boolean), format }),
};

const fetchList = (namespace, collection, signal) => request(`${namespacePath(namespace.name, collection)}?numbers=text`, { signal });

const formField = ({ label, options, ...attributes }) => element("label", { key: attributes.name, class: attributes.type === "url" && "wide" },
  `${label} `,
  options ? element("select", attributes, Object.entries(options).map(([value, text]) => element("option", { key: value, value }, text)))
    : element("input", attributes));

/** The table of the rules or the webhooks, with the form that adds or edits one. `report` shows an outcome. */
class Editor extends Component {
  state = { values: this.props.kind.newValues, testing: [] };

  /** The shown fields with their values. A select whose value is not offered has its first option. */
  get #fields() {
    const { kind, namespace } = this.props;
    const { values, isEditing } = this.state;
    const name = { name: "name", label: "Name", required: true, maxlength: 64, size: 10, readOnly: Boolean(isEditing) };
    return [name, ...kind.fields(values, namespace)].filter(Boolean).map((field) => {
      const value = values[field.name] ?? "";
      return { ...field, value: field.options && !Object.hasOwn(field.options, value) ? Object.keys(field.options)[0] : value };
    });
  }

  #send(method, segments, body) {
    return request(namespacePath(this.props.namespace.name, this.props.kind.collection, ...segments), { method, body });
  }

  #edit(item) {
    const values = this.props.kind.valuesOf(item);
    this.setState({ values, original: JSON.stringify(values), isEditing: true }, () => this.base.querySelector("form").elements[1].focus());
  }

  #reset() {
    this.setState({ values: this.props.kind.newValues, isEditing: false });
  }

  /** The server's error starts with the name of a property, such as `rule.limit`. */
  #withLabel(message) {
    return message.replace(/^(?:rule\.|webhook\.)?(\w+?)(_millis)?:/, (whole, property, millis) => {
      const names = this.props.kind.fieldNames?.[property] ?? [property];
      const field = names.map((wanted) => this.#fields.find(({ name }) => name === wanted)).find(Boolean);
      return field ? `${field.label}${millis ? ", in milliseconds" : ""}:` : whole;
    });
  }

  async #save(event) {
    event.preventDefault();
    const { kind, namespace, report } = this.props;
    const { isEditing, isSaving, original } = this.state;
    if (isSaving) {
      return;
    }
    const { name, ...values } = Object.fromEntries(this.#fields.map((field) => [field.name, field.value]));
    this.setState({ isSaving: true });
    try {
      if (!NAME.test(name)) {
        throw new Error(`Name: ${name} (expected: lowercase letters, digits, "_" and "-", starting with a letter or a digit)`);
      }
      // The table may be several seconds old.
      const existing = (await fetchList(namespace, kind.collection))[kind.plural].find((item) => item.name === name);
      if (existing && !isEditing) {
        throw new Error(`The ${kind.noun} ${name} already exists. Choose another name, or select Edit in its row.`);
      }
      if (isEditing && (!existing || JSON.stringify(kind.valuesOf(existing)) !== original)) {
        this.#reset();
        throw new Error(`The ${kind.noun} ${name} was ${existing ? "changed" : "removed"} while you edited it, so nothing was saved.`);
      }
      const { secret } = await this.#send("PUT", [name], kind.bodyOf(values, existing));
      this.#reset();
      report(`Saved the ${kind.noun} ${name}.${secret ? ` Its signing secret is ${secret}` : ""}`);
    } catch (failure) {
      report(this.#withLabel(failure.message), "error");
    }
    this.setState({ isSaving: false });
  }

  async #test(webhook) {
    const { name } = webhook;
    this.setState(({ testing }) => ({ testing: [...testing, name] }));
    const { delivered, failure } = await this.#send("POST", [name, "test"], {}).catch((error) => ({ failure: error.message }));
    this.setState(({ testing }) => ({ testing: testing.filter((other) => other !== name) }));
    if (delivered) {
      this.props.report(`Delivered a test message to ${name}.${
        isSilent(webhook, this.props.rules) ? " It receives no alerts, because the rules of its filter were removed." : ""}`);
    } else {
      this.props.report(`The test message to ${name} was not delivered: ${failure}`, "error");
    }
  }

  #actions(item) {
    const { kind, report } = this.props;
    const { name } = item;
    const isTesting = this.state.testing.includes(name);
    return element("td", {}, element("div", { class: "controls actions" },
      kind === WEBHOOKS && element("button", { "aria-label": `Test ${name}`, "aria-disabled": isTesting, onClick: () => isTesting || this.#test(item) },
        isTesting ? "Testing…" : "Test"),
      element("button", { "aria-label": `Edit ${name}`, onClick: () => this.#edit(item) }, "Edit"),
      element(ConfirmButton, {
        text: "Remove", label: `Remove ${name}`, question: `Remove the ${kind.noun} ${name}?`, confirmation: "Remove permanently",
        action: () => this.#send("DELETE", [name]).then(() => report(`Removed ${name}.`)),
      }, kind.removalWarnings?.(item, this.props))));
  }

  render({ kind, canChange, [kind.plural]: items }, { isEditing, isSaving }) {
    const onInput = ({ target: { name, value } }) => this.setState(({ values }) => ({ values: { ...values, [name]: value } }));
    const actionsHeading = canChange && element("th", { scope: "col" }, element("span", { class: "visually-hidden" }, "Actions"));
    const headings = ["Name", ...kind.headings, actionsHeading].filter(Boolean);
    return element("section", { id: kind.plural, class: "card" },
      element("h2", {}, kind.title),
      scrolling(kind.title, ruledTable(`${kind.noun}-rows`, headings,
        items.map((item) => element("tr", { key: item.name },
          element("th", { scope: "row" }, item.name), kind.cells(item, this.props), canChange && this.#actions(item))),
        items.length === 0 && placeholderRow(`No ${kind.plural}`, headings.length))),
      canChange && element("form", { id: kind.noun, class: "fields", onInput, onSubmit: (event) => this.#save(event) },
        this.#fields.map(formField),
        isEditing && kind.editWarning && hint(kind.editWarning),
        element("button", { class: "primary", "aria-disabled": isSaving }, `${isEditing ? "Save" : "Add"} ${kind.noun}`),
        isEditing && element("button", { type: "button", onClick: () => this.#reset() }, "Stop editing")));
  }
}

/** A failure replaces the list, because an empty one would say that all is well. */
function incidentCard({ incidents, omitted, failure }, namespace) {
  const rows = incidents?.map((incident) => element("tr", { key: `${incident.rule} ${incident.start} ${incident.key}` },
    element("th", { scope: "row" }, incident.rule),
    prose(keyLink(namespace, incident)),
    element("td", {}, incident.start && localTime(incident.start, namespace)),
    prose(incident.count !== undefined && `${count(incident.count)} ${incident.metric}`,
      incident.usual !== undefined && `, usually ${count(incident.usual)}`)));
  return element("section", { id: "incidents", class: "card" },
    element("h2", {}, "Open incidents"),
    ruledTable("incident-rows", ["Rule", "Key", "Window start", "Count when fired"], rows,
      Number(omitted) > 0 && placeholderRow(`${count(omitted)} older incidents`, 4),
      rows?.length === 0 && placeholderRow("No open incidents", 4),
      failure && placeholderRow(`Unknown: ${failure.message}`, 4)));
}

class AlertsPage extends Component {
  state = { open: {} };
  #alerts = new AlertFeed(() => this.forceUpdate());
  #lifetime = new AbortController();
  #controller;

  componentDidMount() {
    this.#restart();
  }

  componentWillUnmount() {
    this.#lifetime.abort();
    this.#alerts.close();
  }

  #restart() {
    this.#controller?.abort();
    this.#controller = new AbortController();
    const signal = AbortSignal.any([this.#lifetime.signal, this.#controller.signal]);
    poll(() => this.#load(signal).catch((failure) => signal.aborted || this.#fail(failure)), REFRESH_MILLIS, signal);
  }

  async #load(signal) {
    const { namespace, session } = await loadContext(signal);
    const canChange = isAdmin(session, namespace.name);
    const list = (collection) => fetchList(namespace, collection, signal);
    const [{ rules }, { webhooks }] = await Promise.all([list("thresholds"), canChange ? list("webhooks") : {}]);
    list("incidents").catch((failure) => ({ failure })).then((open) => signal.aborted || this.setState({ open }));
    this.#alerts.watch(namespace.name);
    this.setState({ loaded: { namespace, canChange, rules, webhooks }, warning: "" });
  }

  #fail(failure) {
    this.setState({ warning: failure.message, open: { failure } });
    if (revokesData(failure)) {
      this.#alerts.close();
      this.setState({ loaded: undefined, outcome: undefined });
    }
  }

  #report = (text, style = "notice") => {
    this.setState({ outcome: { text, style } });
    this.#restart();
  };

  render(props, { loaded: { namespace, canChange, rules, webhooks } = {}, open, warning, outcome }) {
    const editor = (kind) => element(Editor, { kind, rules, webhooks, namespace, canChange, report: this.#report });
    return main({ warning },
      element("h1", {}, "Alerts"),
      element("p", { class: "muted" },
        "A rule fires once each time a count rises above its threshold, or drops below it. Webhook delivery is retried for up to 24 hours."),
      namespace && element("div", { key: namespace.name, class: "columns" },
        element("div", {}, incidentCard(open, namespace), editor(RULES), canChange && editor(WEBHOOKS)),
        recentAlerts({ alerts: this.#alerts, namespace }, SHOWN_FIRINGS)),
      element("p", { id: "outcome", role: "status", class: outcome?.style }, outcome?.text,
        outcome && element("button", { class: "quiet dismiss", "aria-label": "Dismiss", onClick: () => this.setState({ outcome: undefined }) })));
  }
}

showPage(AlertsPage);
