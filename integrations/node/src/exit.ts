import { beforeTermination } from "./signals.js";

/** Unfinished work that must not be lost silently when the process ends. */
export interface ExitHook {
  /** Called when the event loop has drained. May start work that delays the exit. */
  beforeExit?(): void;
  /** Called when a signal is about to kill the process, which waits for the result. */
  beforeKill?(): Promise<void>;
  /** Called when the process exits. Only synchronous work runs. */
  exit(): void;
}

const hooks = new Set<ExitHook>();
let listening = false;
let exited = false;
let hooksHaveRun = false;

/** Adds one set of process listeners, however many clients there are. */
export function listenForExit(): void {
  if (listening) {
    return;
  }
  listening = true;
  process.on("beforeExit", () => {
    for (const hook of hooks) {
      hook.beforeExit?.();
    }
  });
  process.on("exit", runExitHooks);
  beforeTermination((kill) => {
    void Promise.allSettled([...hooks].map(async (hook) => hook.beforeKill?.())).then(() => {
      runExitHooks();
      kill();
      // A listener that was added during the flush has caught the signal.
      exited = hooksHaveRun = false;
    });
  });
}

function runExitHooks(): void {
  exited = true;
  // The iteration includes the hooks that an earlier hook registers.
  for (const hook of hooks) {
    hook.exit();
  }
  hooksHaveRun = true;
}

/** Registers a hook while it has work, so that an idle client can be garbage collected. */
export function setExitHook(hook: ExitHook, active: boolean): void {
  if (active && hooksHaveRun) {
    hook.exit();
  } else if (active) {
    hooks.add(hook);
  } else {
    hooks.delete(hook);
  }
}

/** Whether the event loop has stopped for good, as in the application's own `exit` listener. */
export function hasExited(): boolean {
  return exited;
}
