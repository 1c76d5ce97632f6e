package org.tallyring.shardserver.journal.transport;

import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.AuthToken;
import org.apache.bookkeeper.auth.BookieAuthProvider;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.proto.BookieConnectionPeer;

/**
 * Makes a bookie reject plaintext clients. BookKeeper starts every connection in plaintext, and
 * stays there unless the client requests TLS. The TLS handshake has already verified the client
 * certificate against the cluster's CA.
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
        authCallback.operationComplete(
            caller.isSecure() ? BKException.Code.OK : BKException.Code.UnauthorizedAccessException,
            null);
      }

      @Override
      public void process(AuthToken message, GenericCallback<AuthToken> responseCallback) {
        responseCallback.operationComplete(BKException.Code.UnauthorizedAccessException, null);
      }
    };
  }
}
