package org.tallyring.springboot;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.tallyring.client.TallyringException;

/** An invalid configuration property that prevents the client from being created. */
final class BadProperty extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private BadProperty(String message, @Nullable TallyringException cause) {
    super(message, cause);
  }

  /** A property is set without another that it requires. */
  static BadProperty without(String set, String missing) {
    return new BadProperty(
        "tallyring." + set + " requires tallyring." + missing + "; set both or neither", null);
  }

  /** Rewrites an error of the client's builder so that it names the Spring property. */
  static BadProperty of(TallyringException refused) {
    String message = String.valueOf(refused.getMessage());
    int colon = message.indexOf(':');
    return new BadProperty(
        "tallyring."
            + DataObjectPropertyName.toDashedForm(message.substring(0, colon))
            + message.substring(colon),
        refused);
  }
}
