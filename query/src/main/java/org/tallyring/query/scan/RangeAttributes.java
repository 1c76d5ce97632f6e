package org.tallyring.query.scan;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** The attributes of the keys of one namespace in one range, at one moment. Thread-safe. */
public interface RangeAttributes {
  /** Those of a namespace in which no key has had any. */
  RangeAttributes NONE = name -> null;

  /** An attribute; null if no key of the range has had it. */
  @Nullable AttributeColumn column(String name);

  /** The attributes of some keys, whose indexes become their slots. A negative slot has none. */
  default RangeAttributes select(int[] slots) {
    return name -> {
      AttributeColumn column = column(name);
      return column == null ? null : column.select(slots);
    };
  }

  /** The sum of the revisions of some attributes. */
  default long revision(Collection<String> names) {
    long sum = 0;
    for (String name : names) {
      AttributeColumn column = column(name);
      sum += column == null ? 0 : column.revision();
    }
    return sum;
  }
}
