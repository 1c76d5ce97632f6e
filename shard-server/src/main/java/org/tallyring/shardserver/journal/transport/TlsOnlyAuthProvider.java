package org.tallyring.shardserver.journal.transport;

import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.AuthToken;
import org.apache.bookkeeper.auth.BookieAuthProvider;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.proto.BookieConnectionPeer;

/**
 * Has a bookie refuse callers that do not encrypt: BookKeeper begins every connection in the clear,
 * and goes on like that with whoever does not ask for more. The handshake has seen a certificate of
 * the cluster's authority.
 */
public final class TlsOnlyAuthProvider implements BookieAuthProvider.Factory {

  /** For BookKeeper alone, which knows its name. */
  public TlsOnlyAuthProvider() {}

  @Override
  public void init(ServerConfiguration keys) {
    // There is nothing to choose.
  }

  @Override
  public String getPluginName() {
    return "encrypted-callers";
  }

  @Override
  public BookieAuthProvider newProvider(
      BookieConnectionPeer caller, GenericCallback<Void> decided) {
    return new BookieAuthProvider() {
      @Override
      public void onProtocolUpgrade() {
        decided.operationComplete(
            caller.isSecure() ? BKException.Code.OK : BKException.Code.UnauthorizedAccessException,
            null);
      }

      @Override
      public void process(AuthToken message, GenericCallback<AuthToken> answer) {
        answer.operationComplete(BKException.Code.UnauthorizedAccessException, null);
      }
    };
  }
}
