package org.tallyring.access;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * By what callers are known.
 *
 * @param callers the file of those who show a token or a certificate; null for none
 * @param signed whose signed tokens are taken; null for nobody's
 */
public record AuthSettings(@Nullable Path callers, @Nullable JwtSettings signed) {

  /** Nobody is asked who he is. */
  public static final AuthSettings NONE = new AuthSettings(null, null);
}
