package org.tallyring.shardserver.coordination;

/** The state of this process's coordination session, as far as the process knows. */
public enum SessionState {
  /** Believed to be alive: this process still owns its ranges. */
  CONNECTED,
  /** Disconnected: the session may expire, or have expired, without this process being notified. */
  SUSPENDED,
  /** Expired: registrations are gone and ranges may have been reassigned. */
  LOST
}
