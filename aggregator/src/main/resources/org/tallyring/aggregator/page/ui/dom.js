// Builds and updates DOM nodes. Strings always become text nodes, never markup.

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name === "style") {
      // The content security policy forbids the attribute, but not the object model.
      Object.entries(value).forEach(([property, setting]) => node.style.setProperty(property, setting));
    } else if (value !== undefined && value !== false) {
      node.setAttribute(name, value === true ? "" : value);
    }
  }
  node.append(...present(children));
  return node;
}

const present = (children) => [children].flat(Infinity).filter((child) => child || child === 0);

/** An HTML element. Children that are false, empty or undefined are skipped. */
export const element = (name, attributes = {}, ...children) => fill(document.createElement(name), attributes, children);

export const svgElement = (name, attributes = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

export const byId = (id) => document.getElementById(id);

function patchNode(node, wanted) {
  if (node.nodeName !== wanted.nodeName) {
    node.replaceWith(wanted);
  } else if (node.nodeType === Node.TEXT_NODE) {
    node.data = wanted.data;
  } else {
    node.getAttributeNames().filter((name) => !wanted.hasAttribute(name)).forEach((name) => node.removeAttribute(name));
    for (const { name, value } of wanted.attributes) {
      if (name === "style") {
        node.style.cssText = value;
      } else if (node.getAttribute(name) !== value) {
        node.setAttribute(name, value);
      }
    }
    patch(node, [...wanted.childNodes]);
  }
}

/**
 * Makes the children of a node equal to new ones, in place, so that a refresh keeps focus and selection.
 * Listeners of the new children are lost: delegate events to the parent.
 */
export function patch(parent, ...children) {
  const wanted = present(children).map((child) => (child instanceof Node ? child : new Text(child)));
  const current = [...parent.childNodes];
  current.slice(wanted.length).forEach((node) => node.remove());
  wanted.forEach((node, index) => {
    if (index >= current.length) {
      parent.append(node);
    } else if (!current[index].isEqualNode(node)) {
      patchNode(current[index], node);
    }
  });
}

/** Sets the options of a select from `[value, text]` pairs. */
export function setOptions(select, options, selected) {
  patch(select, options.map(([value, text = value]) => element("option", { value }, text)));
  select.value = selected;
}
