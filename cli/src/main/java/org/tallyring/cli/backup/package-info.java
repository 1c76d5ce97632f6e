/** The commands that back up and restore all namespaces of a cluster. */
@NullMarked
package org.tallyring.cli.backup;

import org.jspecify.annotations.NullMarked;
