package org.tallyring.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.testkit.Prerequisites;

/** Tests bucket features, error responses and credentials against {@link FakeS3}. */
final class S3StoreTest {

  private static final byte[] CONTENT = {'a'};

  private final Properties properties = (Properties) System.getProperties().clone();
  private FakeS3 s3;
  private Path credentials;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    Prerequisites.require(
        System.getenv().keySet().stream()
            .noneMatch(name -> name.matches("AWS_(ACCESS_KEY|WEB_IDENTITY|CONTAINER)_.*")),
        "the environment has AWS credentials");
    s3 = new FakeS3();
    credentials = directory.resolve("credentials");
    writeProfile("first");
    System.setProperty("aws.sharedCredentialsFile", credentials.toString());
    System.setProperty("aws.configFile", directory.resolve("config").toString());
    System.setProperty("aws.profile", "default");
    System.setProperty("aws.region", "us-west-2");
    System.setProperty("aws.disableEc2Metadata", "true");
    System.setProperty("aws.endpointUrlSts", s3.endpoint());
  }

  @AfterEach
  void stop() {
    System.setProperties(properties);
    if (s3 != null) {
      s3.close();
    }
  }

  private void writeProfile(String key) throws IOException {
    Files.writeString(
        credentials, "[default]\naws_access_key_id=" + key + "\naws_secret_access_key=hidden\n");
  }

  private ObjectStore open() {
    return S3Store.open(S3Location.parse("URL", "s3://bucket", s3.endpoint()), note -> {});
  }

  private void create(byte[] content) throws IOException {
    try (ObjectStore store = open()) {
      store.lock();
      store.create("commit", content);
      assertThat(store.read("commit")).get().isEqualTo(content);
    }
  }

  @Test
  void writesToABucketWithObjectLock() throws IOException {
    s3.hasObjectLock = true;

    create(CONTENT);
  }

  @ParameterizedTest
  @CsvSource({"500, InternalError", "409, ConditionalRequestConflict"})
  void retriesACommitButReplacesNoOther(int status, String code) throws IOException {
    s3.rejections.add(new FakeS3.Rejection(status, code, "Try again."));

    create(CONTENT);

    assertThatThrownBy(() -> create(new byte[] {'b'}))
        .hasMessageContaining("412 PreconditionFailed");
  }

  @Test
  void listsTheObjectsThatNeedARestore() throws IOException {
    try (ObjectStore store = open()) {
      store.lock();
      for (String name :
          List.of(
              "STANDARD_IA",
              "GLACIER_IR",
              "GLACIER",
              "DEEP_ARCHIVE",
              "INTELLIGENT_TIERING",
              "ARCHIVE_ACCESS")) {
        store.write(name, CONTENT);
        s3.classes.put(name, name);
      }

      assertThat(store.listArchived("")).containsOnly("GLACIER", "DEEP_ARCHIVE", "ARCHIVE_ACCESS");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "301, PermanentRedirect, Use the specified endpoint., Set AWS_REGION=eu-north-1",
    "400, AuthorizationHeaderMalformed, The region is wrong., Set AWS_REGION=eu-north-1",
    "403, AccessDenied, Not authorized to perform kms:GenerateDataKey., Check that the bucket's KMS key",
    "403, AccessDenied, Access denied., Check the permissions",
    "400, ExpiredToken, The token has expired., Renew the session token",
    "501, NotImplemented, A header is not implemented., Use a server with that feature",
  })
  void reportsTheReasonOfTheServer(int status, String code, String message, String advice) {
    // The SDK retries an expired token.
    s3.rejections.addAll(Collections.nCopies(100, new FakeS3.Rejection(status, code, message)));

    assertThatThrownBy(() -> create(CONTENT))
        .hasMessageStartingWith(
            "the S3 server returned %d %s for region us-west-2: %s %s",
            status, code, message, advice);
  }

  @Test
  void refreshesATokenThatTheServerRejects() throws IOException {
    Files.delete(credentials);
    System.setProperty("aws.containerCredentialsFullUri", s3.endpoint() + "/role");
    try (ObjectStore store = open()) {
      store.list("");
      s3.roleKey = "role-2";

      assertThat(store.list("")).isEmpty();
      assertThat(s3.lastAuthorization).contains("Credential=role-2/");
    }
  }

  @Test
  void rereadsRotatedProfileKeys() throws IOException {
    try (ObjectStore store = open()) {
      store.list("");
      assertThat(s3.lastAuthorization).contains("Credential=first/");

      await()
          .untilAsserted(() -> {
            writeProfile("second");
            store.list("");
            assertThat(s3.lastAuthorization).contains("Credential=second/");
          });
    }
  }

  @ParameterizedTest
  @CsvSource({
    "aws.profile, typo, from the profile typo",
    "aws.webIdentityTokenFile, absent-token, from the web identity token",
    "aws.containerCredentialsFullUri, ENDPOINT/absent, from the container's role",
  })
  void namesTheCredentialSourceThatFailed(String property, String value, String expected)
      throws IOException {
    Files.delete(credentials);
    System.setProperty("aws.roleArn", "arn:aws:iam::1:role/backup");
    System.setProperty(property, value.replace("ENDPOINT", s3.endpoint()));

    assertThatThrownBy(() -> create(CONTENT))
        .hasMessageContaining(expected)
        .hasMessageNotContaining("AWS_ACCESS_KEY_ID");
  }

  @Test
  void suggestsKeysIfNoSourceIsConfigured() throws IOException {
    Files.delete(credentials);

    assertThatThrownBy(() -> create(CONTENT))
        .hasMessageContainingAll("no S3 credentials", "AWS_ACCESS_KEY_ID");
  }

  @Test
  void reportsAMalformedProfile() throws IOException {
    Files.writeString(credentials, "[default]\nhidden\n");

    assertThatThrownBy(this::open)
        .hasMessageContainingAll("the AWS configuration", "line 2")
        .hasMessageNotContaining("hidden");
  }
}
