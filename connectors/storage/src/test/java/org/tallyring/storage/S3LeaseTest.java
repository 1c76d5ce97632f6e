package org.tallyring.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Checks slow requests, in simulated time. {@code ObjectStorageIT} uses a real server. */
final class S3LeaseTest {

  /** So long that the lease's own timer never fires. */
  private static final Duration TERM = Duration.ofHours(60);

  private final Bucket bucket = new Bucket();
  private Duration now = Duration.ZERO;

  @Test
  void aRenewalExtendsTheTerm() throws IOException {
    try (S3Lease holder = lease()) {
      holder.acquire(note -> {});
      now = Duration.ofHours(40);
      holder.renew();
      now = Duration.ofHours(80);

      assertThatCode(holder::requireHeld).doesNotThrowAnyException();
    }
    assertThat(bucket.modified).isEmpty();
  }

  @Test
  void aRenewalThatEndsAfterARivalTookTheLockIsVoid() throws IOException {
    try (S3Lease holder = lease();
        S3Lease rival = lease()) {
      holder.acquire(note -> {});
      now = Duration.ofHours(40);
      bucket.duringNextPut =
          () -> {
            now = TERM.plusHours(1);
            assertThatCode(() -> rival.acquire(note -> {})).doesNotThrowAnyException();
          };
      holder.renew();

      assertThatCode(rival::requireHeld).doesNotThrowAnyException();
      assertThatThrownBy(holder::requireHeld)
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("the lock has expired");
    }
  }

  @Test
  void anExpiredLockReportsWhyItsRenewalFailed() throws IOException {
    RuntimeException bug = new IllegalStateException("no credentials");
    try (S3Lease holder = lease()) {
      holder.acquire(note -> {});
      bucket.duringNextPut =
          () -> {
            throw bug;
          };
      holder.renew();
      now = TERM;

      assertThatThrownBy(holder::requireHeld).hasCause(bug);
    }
  }

  @Test
  void acquiringFailsIfTheLockExpiresMeanwhile() {
    bucket.duringNextPut = () -> now = TERM;
    try (S3Lease slow = lease()) {
      assertThatThrownBy(() -> slow.acquire(note -> {}))
          .hasMessageContaining("the lock has expired");
    }
  }

  private S3Lease lease() {
    return new S3Lease(
        bucket, S3Location.parse("URL", "s3://backups/shop", null), TERM, () -> now.toNanos());
  }

  /** Stores only the timestamps of objects. */
  private final class Bucket implements S3Client {
    final Map<String, Instant> modified = new HashMap<>();
    Runnable duringNextPut = () -> {};

    @Override
    public PutObjectResponse putObject(PutObjectRequest request, RequestBody body) {
      Runnable concurrent = duringNextPut;
      duringNextPut = () -> {};
      concurrent.run();
      modified.put(request.key(), Instant.EPOCH.plus(now));
      return PutObjectResponse.builder().build();
    }

    @Override
    public ListObjectsV2Response listObjectsV2(ListObjectsV2Request request) {
      return ListObjectsV2Response.builder()
          .contents(
              modified.entrySet().stream()
                  .map(object ->
                      S3Object.builder()
                          .key(object.getKey())
                          .lastModified(object.getValue())
                          .build())
                  .toList())
          .build();
    }

    @Override
    public DeleteObjectResponse deleteObject(DeleteObjectRequest request) {
      modified.remove(request.key());
      return DeleteObjectResponse.builder().build();
    }

    @Override
    public String serviceName() {
      return SERVICE_NAME;
    }

    @Override
    public void close() {}
  }
}
