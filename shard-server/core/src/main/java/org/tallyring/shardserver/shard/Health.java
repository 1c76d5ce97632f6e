package org.tallyring.shardserver.shard;

/** The state of a process, as {@code /healthz} reports it. */
public interface Health {

  /** Whether {@code /healthz} returns 200. */
  boolean isServing();

  /** A human-readable description of the state. */
  String sentence();

  /** Describes a problem within the report of a process that has several servers. */
  String reason();

  /** A process that is not serving. */
  record Failing(String reason) implements Health {

    @Override
    public boolean isServing() {
      return false;
    }

    @Override
    public String sentence() {
      return "not serving: " + reason;
    }
  }

  /** A process that works, but needs attention. */
  record Degraded(String reason) implements Health {

    @Override
    public boolean isServing() {
      return true;
    }

    @Override
    public String sentence() {
      return "degraded: " + reason;
    }
  }
}
