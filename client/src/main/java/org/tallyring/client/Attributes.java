package org.tallyring.client;

import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;

/**
 * New values of some attributes of one key, for {@link TallyringClient#setAttributes}. Attributes
 * that are not named stay. Immutable: each method returns a new update.
 *
 * <pre>{@code
 * Attributes.of("p1").set("category", "home/kitchen").remove("seller").version(17)
 * }</pre>
 */
public final class Attributes {
  private final AttributeUpdate update;

  private Attributes(AttributeUpdate.Builder update) {
    this.update = update.build();
  }

  /** An update of a key that changes nothing yet. */
  public static Attributes of(String key) {
    return new Attributes(AttributeUpdate.newBuilder().setKey(Arguments.key(key)));
  }

  /** Sets an attribute to a string of at most 1,024 bytes. An empty string or "none" removes it. */
  public Attributes set(String attribute, String value) {
    return with(attribute, AttributeValue.newBuilder().addValues(value));
  }

  /** Sets an attribute to a list of at most 16 strings. An empty list removes it. */
  public Attributes set(String attribute, Collection<String> values) {
    return with(attribute, AttributeValue.newBuilder().addAllValues(values).setList(true));
  }

  /** Removes an attribute. */
  public Attributes remove(String attribute) {
    return with(attribute, AttributeValue.newBuilder());
  }

  private Attributes with(String attribute, AttributeValue.Builder value) {
    return new Attributes(update.toBuilder().putAttributes(attribute, value.build()));
  }

  /** Skips the update if the key has had a higher version. 0 means no version. */
  public Attributes version(long version) {
    return new Attributes(update.toBuilder().setVersion(version));
  }

  AttributeUpdate toProto() {
    return update;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Attributes that && update.equals(that.update);
  }

  @Override
  public int hashCode() {
    return update.hashCode();
  }

  @Override
  public String toString() {
    return update.toString();
  }
}
