package org.tallyring.cli.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where the configuration of a role comes from. A flag beats the environment, which beats the file;
 * what none of them says has its default.
 *
 * @param file the file; null if there is none
 * @param flags what {@code --set} was given, {@code NAME=VALUE} each
 * @param environment the variables of the process, also those of others
 */
public record ConfigSources(
    @Nullable Path file, List<String> flags, Map<String, String> environment) {}
