package org.tallyring.storage;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A failure of a remote store. The message has the reason and the advice, without a final period.
 */
public final class StoreException extends IOException {

  private static final long serialVersionUID = 1L;

  public StoreException(String reason, String advice, @Nullable Throwable cause) {
    super(reason.replaceFirst("[.\\s]+$", "") + ". " + advice, cause);
  }

  /** The reason and the advice for a failure of any store. */
  public static String explain(IOException e) {
    return e instanceof StoreException
        ? String.valueOf(e.getMessage())
        : "%s %s. Check its permissions and free space"
            .formatted(e.getClass().getSimpleName(), e.getMessage());
  }
}
