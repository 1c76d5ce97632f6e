package org.tallyring.shardserver.engine.attribute;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import java.util.Arrays;
import java.util.List;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.topology.name.LabelRules;

/**
 * The stored form of an attribute's value: the UTF-8 of a string, or of a list's elements with a
 * zero byte after each. No value contains that byte. Part of the storage format.
 */
public final class ValueBytes {
  /** The form of no value. */
  static final byte[] NONE = {};

  private static final String END = "\0";
  private static final Splitter ELEMENTS = Splitter.on(END.charAt(0)).omitEmptyStrings();

  private ValueBytes() {}

  /** Encodes a value without its repeated elements, and without those that mean no value. */
  static byte[] encode(AttributeValue value) {
    String end = value.getList() || value.getValuesCount() > 1 ? END : "";
    StringBuilder text = new StringBuilder();
    List<String> elements = value.getValuesList();
    for (int i = 0; i < elements.size(); i++) {
      if (!LabelRules.isNone(elements.get(i)) && elements.indexOf(elements.get(i)) == i) {
        text.append(elements.get(i)).append(end);
      }
    }
    return text.toString().getBytes(UTF_8);
  }

  static AttributeValue decode(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    AttributeValue.Builder value = AttributeValue.newBuilder().setList(text.endsWith(END));
    ELEMENTS.split(text).forEach(value::addValues);
    return value.build();
  }

  /** Whether bytes from a snapshot are the form of a valid value. */
  public static boolean isValid(byte[] bytes) {
    AttributeValue value = decode(bytes);
    return bytes.length > 0
        && value.getValuesCount() <= AttributeRules.MAX_VALUES
        && value.getValuesList().stream().allMatch(each -> LabelRules.violation("", each) == null)
        && Arrays.equals(encode(value), bytes);
  }

  /** The end of the element that starts at an offset. */
  static int endOf(byte[] bytes, int start) {
    int end = start;
    while (end < bytes.length && bytes[end] != 0) {
      end++;
    }
    return end;
  }

  static int elements(byte[] bytes) {
    int elements = 0;
    for (int start = 0; start < bytes.length; start = endOf(bytes, start) + 1) {
      elements++;
    }
    return elements;
  }
}
