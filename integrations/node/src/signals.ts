import { clock } from "./clock.js";

/**
 * Calls `flush` when a signal would kill the process, and then lets the signal do so.
 *
 * If the signal has other listeners, they decide how the process ends. Some raise it again only if
 * they are alone, so this listener leaves before they run, and returns when the last one has left.
 */
export function beforeTermination(flush: (kill: () => void) => void): void {
  // Process 1 of a container ignores a signal that has no listener.
  if (process.pid === 1) {
    return;
  }
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
    const listen = (): void => {
      process.prependOnceListener(signal, () => {
        if (process.listenerCount(signal) === 0) {
          flush(() => process.kill(process.pid, signal));
        } else {
          process.on("removeListener", listenIfAlone);
        }
      });
    };
    const listenIfAlone = (): void => {
      if (process.listenerCount(signal) === 0) {
        process.off("removeListener", listenIfAlone);
        listen();
        // A pending signal does not keep the event loop alive, so it needs one more turn.
        process.once("beforeExit", () => clock.setImmediate(() => undefined));
      }
    };
    listen();
  }
}
