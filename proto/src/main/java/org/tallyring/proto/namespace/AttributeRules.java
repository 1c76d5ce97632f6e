package org.tallyring.proto.namespace;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;

/** Validates updates of attributes, and defines the paths in their values. Stateless. */
public final class AttributeRules {
  /** The maximum number of attributes of a namespace. */
  public static final int MAX_ATTRIBUTES = 16;

  /** The maximum number of strings in a list. */
  public static final int MAX_VALUES = 16;

  /** The maximum number of updates in a request. */
  public static final int MAX_UPDATES = 10_000;

  /** Separates the levels of a path. */
  public static final char SEPARATOR = '/';

  private AttributeRules() {}

  /** Returns why an update is invalid, without its row; null if it is valid. */
  public static RowFailure.@Nullable Builder violation(
      AttributeUpdate update, NamespaceDefinition namespace) {
    String ofKey = KeyRules.violation(update.getKey().toByteArray(), 0, update.getKey().size());
    if (ofKey != null) {
      return rejection(ErrorReason.ERROR_REASON_BAD_KEY, ofKey);
    }
    String problem = problem(update, namespace);
    return problem == null ? null : rejection(ErrorReason.ERROR_REASON_BAD_ATTRIBUTE, problem);
  }

  private static @Nullable String problem(AttributeUpdate update, NamespaceDefinition namespace) {
    if (update.getVersion() < 0) {
      return "version: " + update.getVersion() + " (expected: at least 0)";
    }
    if (update.getAttributesCount() == 0) {
      return "attributes: none (expected: at least one)";
    }
    for (Map.Entry<String, AttributeValue> attribute : update.getAttributesMap().entrySet()) {
      String name = attribute.getKey();
      List<String> values = attribute.getValue().getValuesList();
      if (!namespace.getAttributesList().contains(name)) {
        return "attributes: %s (expected: %s)"
            .formatted(Errors.truncated(name, 80), declared(namespace));
      }
      if (values.size() > MAX_VALUES) {
        return "%s: %s values (expected: at most %s)".formatted(name, values.size(), MAX_VALUES);
      }
      for (String value : values) {
        String violation = LabelRules.violation(name, value);
        if (violation != null) {
          return violation;
        }
      }
    }
    return null;
  }

  /** Returns an error message if a shard of 0.10.0 has ignored a declaration; otherwise null. */
  public static @Nullable String ignored(
      UpdateNamespaceRequest request, NamespaceDefinition updated) {
    return updated.getAttributesList().containsAll(request.getAttributesList())
        ? null
        : "the server is too old for attributes, and has not declared them. Finish the upgrade";
  }

  /** The failure of a rejected update, without its row. */
  public static RowFailure.Builder rejection(ErrorReason reason, String message) {
    return RowFailure.newBuilder()
        .setOutcome(RowOutcome.ROW_OUTCOME_REJECTED)
        .setReason(reason)
        .setMessage(Errors.truncated(message, 240));
  }

  /** What an error expects instead of an unknown attribute. */
  public static String declared(NamespaceDefinition namespace) {
    return "an attribute of namespace "
        + namespace.getName()
        + (namespace.getAttributesCount() == 0
            ? ", which has none; declare it with `tally namespace set --attributes`"
            : ": " + String.join(", ", namespace.getAttributesList()));
  }

  /** A value and the paths above it, nearest first: {@code home/kitchen}, {@code home}. */
  public static List<String> withAncestors(String value) {
    List<String> paths = new ArrayList<>();
    for (int end = value.length(); end > 0; end = value.lastIndexOf(SEPARATOR, end - 1)) {
      paths.add(value.substring(0, end));
    }
    return paths;
  }

  /** The first levels of a path, or all of it if it has no more. */
  public static String firstLevels(String value, int levels) {
    List<String> paths = withAncestors(value);
    return paths.get(Math.max(0, paths.size() - levels));
  }
}
