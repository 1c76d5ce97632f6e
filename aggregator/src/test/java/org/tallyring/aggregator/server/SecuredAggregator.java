package org.tallyring.aggregator.server;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** A {@link RunningAggregator} that requires tokens and keeps its audit log in memory. */
final class SecuredAggregator implements AutoCloseable {
  final List<String> audit = new CopyOnWriteArrayList<>();
  final RunningAggregator running;
  private final CallerFile callers;
  private final ServerSecurity security;

  SecuredAggregator(Path directory) throws IOException, InterruptedException {
    Path file = directory.resolve("callers");
    callers = new CallerFile(file);
    String peer = callers.add("peer", Grant.parse("", "peer"), null);
    security =
        new ServerSecurity(
            null,
            Authenticator.of(new AuthSettings(file, null), Instant::now),
            Credentials.of(null, ShownToken.of(peer)),
            audit::add);
    running = new RunningAggregator(Set.of(), security);
  }

  String token(String caller, String roles) {
    String token = callers.add(caller, Grant.parse("", roles), null);
    security.reload();
    return token;
  }

  void revoke(String caller) {
    callers.remove(caller);
    security.reload();
  }

  HttpRequest.Builder request(String token, String target) {
    return HttpRequest.newBuilder(running.uri(target)).header("authorization", "Bearer " + token);
  }

  Channel channel(String token) {
    Metadata headers = new Metadata();
    headers.put(ShownToken.AUTHORIZATION, "Bearer " + token);
    return ClientInterceptors.intercept(
        running.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public void close() {
    running.close();
  }
}
