package org.tallyring.transport.credential;

import io.grpc.ChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.SSLException;

/**
 * Makes gRPC channels use the JDK's TLS on musl, the C library of Alpine Linux. gRPC's faster
 * native library is built for glibc, and merely loading it can crash the JVM there.
 */
final class JdkTls {

  static final boolean IS_REQUIRED = runsOnMusl();

  private JdkTls() {}

  /** Checks this process, because a host with glibc may have musl installed too. */
  private static boolean runsOnMusl() {
    try {
      return Files.readString(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1)
          .contains("/ld-musl-");
    } catch (IOException notLinux) {
      return false;
    }
  }

  static ChannelCredentials credentials(CertificateFiles certificates) {
    SslContextBuilder context =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    if (certificates.keyManager() != null) {
      context.keyManager(certificates.keyManager());
    }
    if (certificates.trustManager() != null) {
      context.trustManager(certificates.trustManager());
    }
    try {
      return NettySslContextChannelCredentials.create(context.build());
    } catch (SSLException e) {
      throw new IllegalStateException("this JVM does not support TLS", e);
    }
  }
}
