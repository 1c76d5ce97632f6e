package org.tallyring.proto.namespace;

import java.util.List;

/**
 * A field of a definition that users set. The field {@code map_size} has that name in JSON, and is
 * {@code --map-size} on the command line.
 *
 * @param type String, Integer, Double, Boolean, Optional for a flag that can be negated, or List
 *     for comma-separated strings
 * @param placeholder names the value in the help
 * @param help one paragraph per line
 */
public record DefinitionField(String name, Class<?> type, String placeholder, String help) {

  /** Returns the names of fields. */
  public static List<String> names(List<DefinitionField> fields) {
    return fields.stream().map(DefinitionField::name).toList();
  }
}
