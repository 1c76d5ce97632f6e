/**
 * Server configuration: settings, defaults and validation, read from files, the environment and
 * flags.
 */
@NullMarked
package org.tallyring.cli.config;

import org.jspecify.annotations.NullMarked;
