// Repeats work while the page is visible.

function untilVisible() {
  return new Promise((resolve) => {
    if (document.hidden) {
      document.addEventListener("visibilitychange", resolve, { once: true });
    } else {
      resolve();
    }
  });
}

/** Waits for a delay, and then until the page is visible. */
export async function pause(millis) {
  await new Promise((resolve) => { setTimeout(resolve, millis); });
  await untilVisible();
}

/** Runs a task now, and again after each pause until the signal aborts. Runs never overlap. */
export async function poll(task, pauseMillis, signal) {
  while (!signal?.aborted) {
    await task();
    await pause(pauseMillis);
  }
}
