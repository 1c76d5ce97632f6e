import { randomUUID } from "node:crypto";

/** A request's idempotency key. A higher sequence supersedes the earlier requests of the id. */
export interface RequestIdentity {
  readonly requestId: string;
  readonly sequence: number;
}

/** A pool of request ids. They are reused, because every range stores each id for an hour. */
export class RequestIds {
  readonly #free: RequestIdentity[] = [];

  take(): RequestIdentity {
    return this.#free.pop() ?? { requestId: randomUUID(), sequence: 0 };
  }

  /** Call it once, when nothing waits for the request's outcome any more. */
  release({ requestId, sequence }: RequestIdentity): void {
    this.#free.push({ requestId, sequence: sequence + 1 });
  }
}
