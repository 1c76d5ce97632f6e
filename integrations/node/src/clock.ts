import { performance } from "node:perf_hooks";
import timers from "node:timers";
import timerPromises from "node:timers/promises";

/**
 * The real clock and timers. Test tools replace the global ones and the exports of these modules,
 * and drop the pending timers when they restore them, which would stop the client for good.
 */
export const clock = {
  now: performance.now.bind(performance),
  setTimeout: timers.setTimeout,
  clearTimeout: timers.clearTimeout,
  setInterval: timers.setInterval,
  clearInterval: timers.clearInterval,
  setImmediate: timers.setImmediate,
  sleep: timerPromises.setTimeout,
};
