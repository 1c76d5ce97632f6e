package org.tallyring.storage;

import com.google.common.base.Strings;
import com.google.common.base.Throwables;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.utils.IoUtils;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Tries the sources of the SDK's default chain in its order. Unlike that chain, it reports the
 * failures of only the configured sources. Thread-safe.
 */
final class S3Credentials implements AwsCredentialsProvider, SdkAutoCloseable {

  private record Source(String name, boolean isConfigured, AwsCredentialsProvider provider) {}

  private final List<Source> sources;

  /** The first source that worked. A later failure must not switch to another identity. */
  private volatile @Nullable Source chosen;

  S3Credentials() {
    ProfileFileSupplier profiles = ProfileFileSupplier.defaultSupplier();
    String profile = ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow();
    sources =
        List.of(
            new Source("the system properties", false, SystemPropertyCredentialsProvider.create()),
            new Source(
                "the environment",
                isSet(SdkSystemSetting.AWS_ACCESS_KEY_ID),
                EnvironmentVariableCredentialsProvider.create()),
            new Source(
                "the web identity token",
                isSet(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE),
                WebIdentityTokenFileCredentialsProvider.create()),
            new Source(
                "the profile " + profile,
                !profile.equals("default") || profiles.get().profile(profile).isPresent(),
                ProfileCredentialsProvider.builder().profileFile(profiles).build()),
            new Source(
                "the container's role",
                isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI)
                    || isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI),
                ContainerCredentialsProvider.builder().build()),
            new Source(
                "the instance's role",
                isSet(SdkSystemSetting.AWS_EC2_METADATA_SERVICE_ENDPOINT),
                InstanceProfileCredentialsProvider.create()));
  }

  private static boolean isSet(SdkSystemSetting setting) {
    return setting.getNonDefaultStringValue().isPresent();
  }

  @Override
  public AwsCredentials resolveCredentials() {
    Source only = chosen;
    List<String> failures = new ArrayList<>();
    String last = "";
    for (Source source : only == null ? sources : List.of(only)) {
      try {
        AwsCredentials credentials = source.provider().resolveCredentials();
        chosen = source;
        return credentials;
      } catch (RuntimeException e) {
        last = source.name() + ": " + reason(e);
        if (source.isConfigured() || only != null) {
          failures.add(last);
        }
      }
    }
    throw NonRetryableException.create(
        "no credentials",
        failures.isEmpty()
            ? new StoreException(
                "no S3 credentials were found; the last source was " + last,
                "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE",
                null)
            : new StoreException(
                "cannot load S3 credentials from " + String.join("; from ", failures),
                "Correct that source",
                null));
  }

  /** The SDK calls this when the server rejects a token, so that its retry gets a new one. */
  @Override
  public CompletableFuture<Void> invalidate(AwsCredentialsIdentity rejected) {
    Source source = chosen;
    return source == null
        ? CompletableFuture.completedFuture(null)
        : source.provider().invalidate(rejected);
  }

  private static String reason(RuntimeException e) {
    // The SDK appends a dump of all profiles.
    String message = String.valueOf(e.getMessage()).replaceFirst(": ProfileFile\\(.*", "");
    String cause = Strings.nullToEmpty(Throwables.getRootCause(e).getMessage());
    return e.getCause() == null || message.contains(cause) ? message : message + " " + cause;
  }

  @Override
  public void close() {
    sources.forEach(source -> IoUtils.closeIfCloseableV2(source.provider(), null));
  }
}
