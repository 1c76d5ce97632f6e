import { clock } from "./clock.js";

const TIMEOUTS = 3;
const PROBE_INTERVAL = 250;

/** The probes end when there has been no call for this many milliseconds. */
const IDLE = 30_000;

/** Resolves to whether further probes are needed. It never rejects. */
export type Probe = () => Promise<boolean>;

/**
 * Lets quota checks fail at once during an outage. It is open only while it probes, so no call
 * fails on old knowledge. A probe reads the quota of the latest call, so that one unavailable range
 * does not keep it open for the others.
 */
export class CircuitBreaker {
  #timeouts = 0;
  #calledAt = 0;
  /** Undefined while it is closed. */
  #probe: Probe | undefined;

  /** Whether a call must fail at once. */
  rejects(probe: Probe): boolean {
    this.#probe &&= probe;
    this.#calledAt = clock.now();
    return this.#probe !== undefined;
  }

  decided(): void {
    this.#timeouts = 0;
  }

  /** Notes a call that has timed out, and returns whether it is the first since a decision. */
  timedOut(probe: Probe): boolean {
    if (++this.#timeouts >= TIMEOUTS && this.#probe === undefined) {
      this.#probe = probe;
      void this.#run();
    }
    return this.#timeouts === 1;
  }

  async #run(): Promise<void> {
    while (this.#timeouts > 0 && clock.now() - this.#calledAt < IDLE && (await this.#probe?.())) {
      await clock.sleep(PROBE_INTERVAL, undefined, { ref: false });
    }
    this.#probe = undefined;
  }
}
