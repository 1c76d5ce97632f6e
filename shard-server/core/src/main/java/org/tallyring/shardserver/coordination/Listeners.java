package org.tallyring.shardserver.coordination;

import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls listeners, so that an exception in one does not affect the others. */
public final class Listeners {

  private static final Logger log = LoggerFactory.getLogger(Listeners.class);

  private Listeners() {}

  public static <T> void call(List<Consumer<T>> listeners, T event) {
    for (Consumer<T> listener : listeners) {
      call(listener, event);
    }
  }

  public static <T> void call(Consumer<T> listener, T event) {
    try {
      listener.accept(event);
    } catch (RuntimeException | Error e) {
      log.error("A listener failed on {}; the other listeners are still notified.", event, e);
    }
  }
}
