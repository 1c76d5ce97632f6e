package org.tallyring.storage;

import java.net.URI;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Creates S3 clients with the AWS SDK's usual credential sources. */
final class S3Clients {

  /** With the SDK's backoff, this outlasts about a minute of throttling. */
  private static final int ATTEMPTS = 10;

  private S3Clients() {}

  static S3ClientBuilder builder(@Nullable URI endpoint) {
    // The SDK has no other way to configure the STS clients that it creates.
    System.setProperty(
        SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), S3HttpClient.Service.class.getName());
    S3ClientBuilder builder =
        S3Client.builder()
            .credentialsProvider(new S3Credentials())
            // Many compatible servers reject the checksum trailers that the SDK sends by default.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(
                S3Configuration.builder()
                    .chunkedEncodingEnabled(false)
                    // The JDK drops the reason of an error response to Expect: 100-continue.
                    .expectContinueEnabled(false)
                    .build())
            .overrideConfiguration(settings ->
                settings.retryStrategy(
                    AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(ATTEMPTS)
                        .retryOnException(S3Clients::isConflict)
                        .circuitBreakerEnabled(false)
                        .build()));
    if (endpoint != null) {
      // Other servers mostly ignore the region, so do not query the EC2 metadata service for it.
      builder
          .endpointOverride(endpoint)
          .forcePathStyle(true)
          .region(
              new AwsRegionProviderChain(
                      new SystemSettingsRegionProvider(),
                      new AwsProfileRegionProvider(),
                      () -> Region.US_EAST_1)
                  .getRegion());
    }
    return builder;
  }

  /** S3 asks for a retry of a write that overlaps another, which may be its own earlier attempt. */
  private static boolean isConflict(Throwable e) {
    return e instanceof S3Exception rejected && rejected.statusCode() == 409;
  }
}
