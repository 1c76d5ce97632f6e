/** The {@code token} command, and the files that hold a cluster's certificates and tokens. */
@NullMarked
package org.tallyring.cli.security;

import org.jspecify.annotations.NullMarked;
