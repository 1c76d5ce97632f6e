// Form controls that show the state of a page without disturbing the user's input.

import { h as element } from "../preact.js";

/** @type {WeakMap<HTMLInputElement, string>} */
const shownValues = new WeakMap();

/**
 * @param {object} attributes
 * @param {[value: string, text?: string][]} options
 * @param {string} value
 * @param {(value: string) => void} onSelect
 */
export function select(attributes, options, value, onSelect) {
  /** @param {{ target: HTMLSelectElement }} event */
  const onChange = ({ target }) => {
    onSelect(target.value);
  };
  const choices = options.map(([value, text = value]) => element("option", { key: value, value }, text));
  return element("select", { ...attributes, value, onChange }, choices);
}

/**
 * Returns a `ref` that writes a value into an input only when the value has changed. The attribute `value` would
 * overwrite the user's typing at each refresh.
 *
 * @param {string | undefined} value undefined while it is unknown
 * @returns {(input: HTMLInputElement | null) => void}
 */
export const follows = (value) => (input) => {
  if (input && value !== undefined && shownValues.get(input) !== value) {
    shownValues.set(input, value);
    input.value = value;
    input.ariaInvalid = null;
  }
};

/**
 * Records that a value came from an input, so that it is not written back over later keystrokes.
 *
 * @param {HTMLInputElement} input
 * @param {string} value
 */
export function markEntered(input, value) {
  shownValues.set(input, value);
}
