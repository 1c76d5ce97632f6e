import { clock } from "./clock.js";
import type { TallyringError } from "./error.js";
import { type CallOptions, inRange, MAX_TIMER } from "./options.js";

/**
 * Runs an awaited call, and rejects it when its signal aborts or its timeout passes. The timer keeps
 * the process alive for the caller, which the client's other timers and its sockets do not.
 *
 * @param start starts the call, and returns the function that cancels it
 * @param timeoutError creates the rejection for the timeout
 */
export async function wait<T>(
  { signal, timeout = MAX_TIMER }: CallOptions,
  start: (resolve: (value: T) => void, reject: (error: Error) => void) => () => void,
  timeoutError: () => TallyringError,
): Promise<T> {
  inRange("timeout", timeout, 0, MAX_TIMER);
  signal?.throwIfAborted();
  let timer: NodeJS.Timeout | undefined;
  let onAbort = (): void => undefined;
  try {
    return await new Promise<T>((resolve, reject) => {
      const cancel = start(resolve, reject);
      const stop = (error: Error): void => {
        cancel();
        reject(error);
      };
      timer = clock.setTimeout(() => {
        stop(timeoutError());
      }, timeout);
      onAbort = () => {
        stop(signal?.reason as Error);
      };
      signal?.addEventListener("abort", onAbort);
    });
  } finally {
    clock.clearTimeout(timer);
    signal?.removeEventListener("abort", onAbort);
  }
}
