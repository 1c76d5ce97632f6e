package org.tallyring.cli.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The sources of a role's configuration. Flags override the environment, which overrides the file,
 * which overrides the defaults.
 *
 * @param file null if there is none
 * @param flags the {@code NAME=VALUE} arguments of {@code --set}
 * @param environment all variables of the process, including unrelated ones
 */
public record ConfigSources(
    @Nullable Path file, List<String> flags, Map<String, String> environment) {}
