import { clock } from "./clock.js";
import { describe, type TallyringError } from "./error.js";
import { type ExitHook, setExitHook } from "./exit.js";
import type { Increment } from "./increment.js";
import type { FailureHandler } from "./options.js";

const LOG_INTERVAL = 10_000;

/** Reports failed increments to the handler, or else to standard error with a rate limit. */
export class FailureReporter implements ExitHook {
  readonly #handler: FailureHandler | undefined;
  /** The number of suppressed failures, for each kind that was logged in this interval. */
  readonly #suppressed = new Map<string, number>();
  #timer: NodeJS.Timeout | undefined;
  #inHandler = false;

  constructor(handler: FailureHandler | undefined) {
    this.#handler = handler;
  }

  /** Never throws. A failure that the handler itself causes is logged, to prevent recursion. */
  report(increment: Increment, error: TallyringError): void {
    if (this.#handler === undefined || this.#inHandler) {
      this.log(increment, error, "");
      return;
    }
    const handlerFailed = (thrown: unknown): void => {
      this.log(increment, error, `; onFailure threw ${thrown instanceof Error ? String(thrown) : describe(thrown)}`);
    };
    this.#inHandler = true;
    try {
      const result = this.#handler(increment, error);
      if (result !== undefined) {
        Promise.resolve(result).catch(handlerFailed);
      }
    } catch (thrown) {
      handlerFailed(thrown);
    } finally {
      this.#inHandler = false;
    }
  }

  /** Logs the numbers of suppressed failures, and starts a new interval. */
  summarize(): void {
    for (const [kind, count] of this.#suppressed) {
      if (count > 0) {
        console.error(`tallyring: ${count} more ${count === 1 ? "increment" : "increments"} ${kind}`);
      }
    }
    this.#suppressed.clear();
    clock.clearTimeout(this.#timer);
    this.#timer = undefined;
    setExitHook(this, false);
  }

  exit(): void {
    this.summarize();
  }

  log({ metric, key }: Increment, error: TallyringError, suffix: string, outcome?: string): void {
    const kind = `${outcome ?? (error.inDoubt ? "in doubt" : "not counted")} (${error.reason})`;
    const count = this.#suppressed.get(kind);
    this.#suppressed.set(kind, count === undefined ? 0 : count + 1);
    if (count === undefined) {
      console.error(
        `tallyring: increment of ${describe(metric)} for ${describe(key)} ${kind}: ${error.message}${suffix}`,
      );
    }
    this.#timer ??= clock
      .setTimeout(() => {
        this.summarize();
      }, LOG_INTERVAL)
      .unref();
    setExitHook(this, true);
  }
}
