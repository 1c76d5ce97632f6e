package org.tallyring.shardserver.journal.transport;

import com.google.common.collect.Iterables;
import java.security.cert.X509Certificate;
import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.AuthToken;
import org.apache.bookkeeper.auth.BookieAuthProvider;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.proto.BookieConnectionPeer;
import org.tallyring.rpc.certificate.ServerCertificates;

/**
 * Makes a bookie reject every client that is not a server with TLS. BookKeeper starts every
 * connection in plaintext, and stays there unless the client requests TLS. The TLS handshake has
 * already verified the client certificate against the cluster's CA.
 */
public final class TlsOnlyAuthProvider implements BookieAuthProvider.Factory {

  /** Called by BookKeeper through reflection. */
  public TlsOnlyAuthProvider() {}

  @Override
  public void init(ServerConfiguration conf) {
    // No settings.
  }

  @Override
  public String getPluginName() {
    return "encrypted-callers";
  }

  @Override
  public BookieAuthProvider newProvider(
      BookieConnectionPeer caller, GenericCallback<Void> authCallback) {
    return new BookieAuthProvider() {
      @Override
      public void onProtocolUpgrade() {
        // The principals are the client's certificate chain.
        boolean isServer =
            caller.isSecure()
                && Iterables.getFirst(caller.getProtocolPrincipals(), null)
                    instanceof X509Certificate certificate
                && ServerCertificates.isServer(certificate);
        authCallback.operationComplete(
            isServer ? BKException.Code.OK : BKException.Code.UnauthorizedAccessException, null);
      }

      @Override
      public void process(AuthToken message, GenericCallback<AuthToken> responseCallback) {
        responseCallback.operationComplete(BKException.Code.UnauthorizedAccessException, null);
      }
    };
  }
}
