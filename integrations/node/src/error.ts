/** A failed increment or call. Branch on `reason`, never on the message. */
export class TallyringError extends Error {
  override readonly name = "TallyringError";

  constructor(
    /** The server's error reason, or `BUFFER_FULL`, `CLIENT_CLOSED` or `HTTP_` with a status. */
    readonly reason: string,
    message: string,
    /** Whether the increment may have counted. If false, it did not count. */
    readonly inDoubt = false,
    options?: { cause?: unknown },
  ) {
    super(message, options);
  }
}

export function invalid(reason: string, name: string, value: unknown, rule: string): TallyringError {
  return new TallyringError(reason, `${name}: ${describe(value)} (expected: ${rule})`);
}

export function closedError(): TallyringError {
  return new TallyringError("CLIENT_CLOSED", "the client is closed, or the process is exiting");
}

/** Formats any value for a message, without calling the value's own conversions. */
export function describe(value: unknown): string {
  if (typeof value === "string") {
    return JSON.stringify(value.length > 100 ? `${value.slice(0, 100)}...` : value);
  }
  return Object(value) === value ? Object.prototype.toString.call(value) : String(value);
}
