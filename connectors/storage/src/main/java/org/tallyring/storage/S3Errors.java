package org.tallyring.storage;

import com.google.common.base.Strings;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;

/** Turns the SDK's exceptions into the server's reason, and advice that fits it. */
final class S3Errors {

  private S3Errors() {}

  /**
   * Explains a failed request.
   *
   * @param region the region for which it was signed
   */
  static StoreException of(SdkException e, String region) {
    if (e.getCause() instanceof StoreException explained) {
      return explained;
    }
    if (!(e instanceof AwsServiceException rejected) || rejected.awsErrorDetails() == null) {
      return new StoreException(
          String.valueOf(e.getMessage()), "Check the endpoint, the network and the proxy", e);
    }
    AwsErrorDetails details = rejected.awsErrorDetails();
    String code = Strings.nullToEmpty(details.errorCode());
    String message = Strings.nullToEmpty(details.errorMessage());
    return new StoreException(
        "the S3 server returned %s for region %s%s"
            .formatted(
                (rejected.statusCode() + " " + code).strip(),
                region,
                message.isEmpty() ? "" : ": " + message),
        details
            .sdkHttpResponse()
            .firstMatchingHeader("x-amz-bucket-region")
            // Compatible servers accept any region, and name their own in every response.
            .filter(actual -> !actual.equals(region) && isWrongRegion(rejected.statusCode(), code))
            .map(actual -> "Set AWS_REGION=" + actual)
            .orElseGet(() -> advice(rejected.statusCode(), code, message)),
        e);
  }

  private static boolean isWrongRegion(int status, String code) {
    return status == 301
        || status == 307
        || code.equals("AuthorizationHeaderMalformed")
        || code.equals("IllegalLocationConstraintException");
  }

  private static String advice(int status, String code, String message) {
    if (isWrongRegion(status, code)) {
      return "Set AWS_REGION to the bucket's region";
    }
    if (code.startsWith("KMS.") || message.contains("kms:")) {
      return "Check that the bucket's KMS key is enabled, and allows kms:GenerateDataKey and kms:Decrypt";
    }
    return switch (code) {
      case "ExpiredToken", "InvalidToken", "TokenRefreshRequired" ->
          "Renew the session token, or use a profile or a role";
      case "InvalidAccessKeyId", "SignatureDoesNotMatch" -> "Check the access key and its secret";
      case "RequestTimeTooSkewed" -> "Correct this host's clock";
      case "AccessDenied" -> "Check the permissions for the bucket and the prefix";
      case "NoSuchBucket" -> "Create the bucket, or correct its name";
      case "InvalidObjectState" ->
          "Restore the archived objects in S3, and exempt the prefix from archiving";
      case "PreconditionFailed" -> "Stop the other process that writes to this location";
      case "NotImplemented" ->
          "Use a server with that feature (an event archive needs conditional writes with If-None-Match)";
      default ->
          status >= 500
              ? "Wait for the server to recover"
              : "Check the endpoint and the bucket's settings";
    };
  }
}
