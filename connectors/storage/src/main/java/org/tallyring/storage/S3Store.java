package org.tallyring.storage;

import com.google.common.base.Strings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/** Stores files as objects under a prefix of an S3 bucket. */
public final class S3Store implements ObjectStore {

  private static final Duration LOCK_TERM = Duration.ofMinutes(1);

  /** A larger file is uploaded in parts of this size. S3 allows 10,000 parts. */
  private static final int PART_BYTES = 16 << 20;

  /** Intelligent-Tiering archives an object after 90 days at the earliest. */
  private static final Duration MIN_TIERING_AGE = Duration.ofDays(89);

  private final S3Location location;
  private final S3Client client;
  private final Duration lockTerm;
  private final Consumer<String> notes;

  private @Nullable S3Lease lease;
  private @Nullable Path temporary;

  private S3Store(S3Location location, S3Client client, Duration lockTerm, Consumer<String> notes) {
    this.location = location;
    this.client = client;
    this.lockTerm = lockTerm;
    this.notes = notes;
  }

  /**
   * Creates a store, without a request.
   *
   * @param notes notified while {@link #lock} waits
   * @throws ConnectorException if the AWS configuration is incomplete
   */
  public static S3Store open(S3Location location, Consumer<String> notes) {
    return open(location, LOCK_TERM, notes);
  }

  /**
   * As {@link #open(S3Location, Consumer)}, with the time after which a dead process's lock
   * expires.
   */
  public static S3Store open(S3Location location, Duration lockTerm, Consumer<String> notes) {
    try {
      return new S3Store(location, S3Clients.builder(location.endpoint()).build(), lockTerm, notes);
    } catch (SdkException e) {
      throw ConnectorException.failed(
          "cannot find the region of " + location + ". Set AWS_REGION, or pass --endpoint", e);
    } catch (IllegalArgumentException | IllegalStateException | UncheckedIOException e) {
      throw ConnectorException.failed(
          "cannot read the AWS configuration: "
              + e.getMessage()
              + ". Check the profile files and the AWS_ variables",
          e);
    }
  }

  @Override
  public boolean isLocal() {
    return false;
  }

  @Override
  public String describe(String name) {
    return location + name;
  }

  @Override
  public void lock() throws IOException {
    S3Lease acquired = new S3Lease(client, location, lockTerm, System::nanoTime);
    run(() -> acquired.acquire(notes));
    lease = acquired;
  }

  @Override
  public NavigableMap<String, Long> list(String directory) throws IOException {
    NavigableMap<String, Long> files = new TreeMap<>();
    run(() -> objects(directory).forEach(object -> files.put(name(object), object.size())));
    // Some tools create an empty object for each directory.
    files
        .keySet()
        .removeIf(
            name -> name.isEmpty() || name.endsWith("/") || name.startsWith(S3Lease.DIRECTORY));
    return files;
  }

  @Override
  public Set<String> listArchived(String directory) throws IOException {
    Set<String> names = new HashSet<>();
    run(() -> objects(directory).filter(this::isArchived).map(this::name).forEach(names::add));
    return names;
  }

  private boolean isArchived(S3Object object) {
    return switch (Strings.nullToEmpty(object.storageClassAsString())) {
      case "GLACIER", "DEEP_ARCHIVE" -> true;
      case "INTELLIGENT_TIERING" ->
          object.lastModified().plus(MIN_TIERING_AGE).isBefore(Instant.now())
              && isInArchiveTier(object.key());
      default -> false;
    };
  }

  /** A listing does not show the tier. */
  private boolean isInArchiveTier(String key) {
    try {
      return client
              .headObject(request -> request.bucket(location.bucket()).key(key))
              .archiveStatus()
          != null;
    } catch (NoSuchKeyException prunedMeanwhile) {
      return false;
    }
  }

  private Stream<S3Object> objects(String directory) {
    return client
        .listObjectsV2Paginator(request -> request.bucket(location.bucket()).prefix(key(directory)))
        .contents()
        .stream();
  }

  private String name(S3Object object) {
    return object.key().substring(location.prefix().length());
  }

  @Override
  public Optional<byte[]> read(String name) throws IOException {
    try {
      return Optional.of(get(name, null));
    } catch (NoSuchKeyException absent) {
      return Optional.empty();
    } catch (SdkException e) {
      throw failure(e);
    }
  }

  @Override
  public byte[] readEnd(String name, int bytes) throws IOException {
    try {
      return get(name, "bytes=-" + bytes);
    } catch (SdkException e) {
      throw failure(e);
    }
  }

  private byte[] get(String name, @Nullable String range) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    download(
        name,
        range,
        in -> {
          content.reset();
          return in.transferTo(content);
        });
    return content.toByteArray();
  }

  @Override
  public Path localCopy(String name) throws IOException {
    Path copy = temporary().resolve("copy");
    run(() ->
        download(name, null, in -> Files.copy(in, copy, StandardCopyOption.REPLACE_EXISTING)));
    return copy;
  }

  private interface Sink {

    /** Replaces the content of an earlier attempt, and returns the number of bytes. */
    long fill(InputStream in) throws IOException;
  }

  /** The JDK's HTTP client can take a broken connection for the end of the body. */
  private void download(String name, @Nullable String range, Sink sink) {
    client.getObject(
        request -> request.bucket(location.bucket()).key(key(name)).range(range),
        (response, in) -> {
          long bytes;
          try {
            bytes = sink.fill(in);
          } catch (IOException e) {
            throw RetryableException.create("the download was interrupted", e);
          }
          if (response.contentLength() != null && bytes != response.contentLength()) {
            throw RetryableException.create("the download was truncated");
          }
          return bytes;
        });
  }

  @Override
  public Path scratchFile() throws IOException {
    return temporary().resolve("scratch");
  }

  private Path temporary() throws IOException {
    if (temporary == null) {
      temporary = Files.createTempDirectory("tallyring-s3-");
    }
    return temporary;
  }

  @Override
  public void commit(String name) throws IOException {
    if (Files.size(scratchFile()) <= PART_BYTES) {
      write(name, Files.readAllBytes(scratchFile()));
    } else {
      change(() -> uploadInParts(key(name)));
    }
    Files.delete(scratchFile());
  }

  private void uploadInParts(String key) throws IOException {
    String bucket = location.bucket();
    String id = client.createMultipartUpload(request -> request.bucket(bucket).key(key)).uploadId();
    try (InputStream in = Files.newInputStream(scratchFile())) {
      List<CompletedPart> parts = new ArrayList<>();
      for (byte[] part = in.readNBytes(PART_BYTES);
          part.length > 0;
          part = in.readNBytes(PART_BYTES)) {
        int number = parts.size() + 1;
        String md5 = md5(part);
        String tag =
            client
                .uploadPart(
                    request ->
                        request
                            .bucket(bucket)
                            .key(key)
                            .uploadId(id)
                            .partNumber(number)
                            .contentMD5(md5),
                    RequestBody.fromBytes(part))
                .eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
      }
      requireLock();
      client.completeMultipartUpload(request ->
          request
              .bucket(bucket)
              .key(key)
              .uploadId(id)
              .multipartUpload(upload -> upload.parts(parts)));
    } catch (IOException | SdkException e) {
      try {
        client.abortMultipartUpload(request -> request.bucket(bucket).key(key).uploadId(id));
      } catch (SdkException notAborted) {
        e.addSuppressed(notAborted);
      }
      throw e;
    }
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    change(() ->
        client.putObject(
            request -> request.bucket(location.bucket()).key(key(name)).contentMD5(md5(content)),
            RequestBody.fromBytes(content)));
  }

  @Override
  public void create(String name, byte[] content) throws IOException {
    change(() -> {
      try {
        client.putObject(
            request ->
                request
                    .bucket(location.bucket())
                    .key(key(name))
                    .ifNoneMatch("*")
                    .contentMD5(md5(content)),
            RequestBody.fromBytes(content));
      } catch (S3Exception e) {
        // An attempt whose response was lost, or was an error, may have stored the object.
        if (e.statusCode() != 412 || !Arrays.equals(get(name, null), content)) {
          throw e;
        }
      }
    });
  }

  private static String md5(byte[] content) {
    return Md5Utils.md5AsBase64(content);
  }

  @Override
  public void delete(String name) throws IOException {
    change(() -> client.deleteObject(request -> request.bucket(location.bucket()).key(key(name))));
  }

  /** A change that outlasts the lock fails, because the next holder may not have seen it. */
  private void change(Requests requests) throws IOException {
    requireLock();
    run(requests);
    requireLock();
  }

  private void requireLock() throws IOException {
    Objects.requireNonNull(lease, "the store is not locked").requireHeld();
  }

  private String key(String name) {
    return location.prefix() + name;
  }

  private interface Requests {
    void run() throws IOException;
  }

  private StoreException failure(SdkException e) {
    return S3Errors.of(e, client.serviceClientConfiguration().region().id());
  }

  private void run(Requests requests) throws IOException {
    try {
      requests.run();
    } catch (SdkException e) {
      throw failure(e);
    }
  }

  @Override
  public void close() throws IOException {
    try (client) {
      if (lease != null) {
        lease.close();
      }
      if (temporary != null) {
        Files.deleteIfExists(temporary.resolve("scratch"));
        Files.deleteIfExists(temporary.resolve("copy"));
        Files.deleteIfExists(temporary);
      }
    }
  }
}
