/** Generates a certificate authority (CA) and certificates for clusters that have none. */
@NullMarked
package org.tallyring.access.certificate;

import org.jspecify.annotations.NullMarked;
