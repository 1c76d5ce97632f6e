/** Generates a certificate authority (CA) and certificates for clusters that have none. */
@NullMarked
package org.tallyring.rpc.certificate;

import org.jspecify.annotations.NullMarked;
