// Copies commands to the clipboard.

const FEEDBACK_MILLIS = 1200;

/** Copies text, and confirms it on the button that was pressed. */
export async function copy(text, button) {
  button.dataset.label ??= button.textContent;
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
    setTimeout(() => { button.textContent = button.dataset.label; }, FEEDBACK_MILLIS);
  } catch {
    // The clipboard needs HTTPS or localhost.
    prompt("Copy this command", text);
  }
}
