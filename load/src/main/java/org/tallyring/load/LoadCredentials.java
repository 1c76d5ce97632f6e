package org.tallyring.load;

import java.util.function.UnaryOperator;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.credential.Credentials;

/**
 * As whom a load comes to a cluster, and whether its connections are encrypted.
 *
 * @param credentials for connections without the client library
 * @param clients gives the same to a client
 */
public record LoadCredentials(
    Credentials credentials, UnaryOperator<TallyringClient.Builder> clients) {

  /** Nobody, over connections that are not encrypted. */
  public static final LoadCredentials NOBODY =
      new LoadCredentials(Credentials.NONE, client -> client);
}
