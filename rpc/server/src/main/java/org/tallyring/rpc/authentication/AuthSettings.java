package org.tallyring.rpc.authentication;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Configures how callers are authenticated.
 *
 * @param callers the callers file, which lists tokens and client certificates; null for none
 * @param signed the JWT settings; null to reject JWTs
 */
public record AuthSettings(@Nullable Path callers, @Nullable JwtSettings signed) {

  /** Disables authentication. */
  public static final AuthSettings NONE = new AuthSettings(null, null);
}
