package org.tallyring.load;

import java.util.function.UnaryOperator;
import org.tallyring.client.TallyringClient;
import org.tallyring.transport.credential.Credentials;

/**
 * The identity and TLS settings of a load's connections.
 *
 * @param credentials for connections without the client library
 * @param clients applies the same settings to a client builder
 */
public record LoadCredentials(
    Credentials credentials, UnaryOperator<TallyringClient.Builder> clients) {

  /** Anonymous, without TLS. */
  public static final LoadCredentials NOBODY =
      new LoadCredentials(Credentials.NONE, client -> client);
}
