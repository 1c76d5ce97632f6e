package org.tallyring.images;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** HTTPS client for the containers. It trusts the cluster's CA and sends a bearer token. */
final class ContainerClient {

  static {
    // The certificates name container hosts, which this JVM cannot resolve.
    System.setProperty("jdk.internal.httpclient.disableHostnameVerification", "true");
  }

  private final HttpClient http;
  private final String token;

  private ContainerClient(HttpClient http, String token) {
    this.http = http;
    this.token = token;
  }

  /**
   * Reads the CA certificate and the token from the files with these names in {@code directory}.
   */
  static ContainerClient with(Path directory, String caFile, String token)
      throws IOException, GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream certificate = Files.newInputStream(directory.resolve(caFile))) {
      trusted.setCertificateEntry(
          caFile, CertificateFactory.getInstance("X.509").generateCertificate(certificate));
    }
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return new ContainerClient(
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(context).build(),
        Files.readString(directory.resolve(token)).strip());
  }

  /** Returns the HTTP status of a request without a token. */
  int statusWithoutToken(URI address) throws IOException, InterruptedException {
    return http.send(HttpRequest.newBuilder(address).build(), BodyHandlers.discarding())
        .statusCode();
  }

  HttpResponse<String> get(URI address) throws IOException, InterruptedException {
    return send(HttpRequest.newBuilder(address));
  }

  HttpResponse<String> post(URI address, String body) throws IOException, InterruptedException {
    return send(
        HttpRequest.newBuilder(address)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(body)));
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return http.send(
        request.header("Authorization", "Bearer " + token).build(), BodyHandlers.ofString());
  }
}
