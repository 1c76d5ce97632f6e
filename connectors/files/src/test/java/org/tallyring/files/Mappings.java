package org.tallyring.files;

import com.google.common.collect.Maps;
import java.util.List;
import java.util.Map;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.MappingOptions;

/** Parses mappings for tests, as the command line does. */
public final class Mappings {

  private Mappings() {}

  /** The mapping with one value for each of these {@link MappingOptions#NAMES}. */
  public static InputColumns mapping(Map<String, String> options) {
    return MappingOptions.parse(
        Maps.transformValues(options, List::of), name -> "--" + name.replace('_', '-'));
  }
}
