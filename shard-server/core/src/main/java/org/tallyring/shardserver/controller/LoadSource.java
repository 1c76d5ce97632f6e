package org.tallyring.shardserver.controller;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.tallyring.topology.planning.RangeLoads;

/** Supplies range loads to the controller. Thread-safe. */
public interface LoadSource {

  /**
   * The loads of all ranges; empty if any owner does not respond or acquired its range too
   * recently.
   */
  CompletableFuture<Optional<RangeLoads>> measure();
}
