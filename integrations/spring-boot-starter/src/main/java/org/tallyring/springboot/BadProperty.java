package org.tallyring.springboot;

import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.tallyring.client.TallyringException;

/** A property with which there is no client. */
final class BadProperty extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private BadProperty(String message, TallyringException cause) {
    super(message, cause);
  }

  /** What the client's builder says of its own setting, said of the property. */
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
