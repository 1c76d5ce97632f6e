package org.tallyring.systemtests.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/** A private SeaweedFS, which serves the S3 API and checks signatures. */
public final class S3Server {

  public static final String BUCKET = "backups";

  /** The environment with which a process logs in. */
  public static final Map<String, String> CREDENTIALS =
      Map.of(
          "AWS_ACCESS_KEY_ID",
          "tally",
          "AWS_SECRET_ACCESS_KEY",
          "a-test-secret",
          "AWS_EC2_METADATA_DISABLED",
          "true");

  private static final String SCRIPT =
      """
      set -eu
      exec 2>&1
      mkdir s3
      weed server -dir=s3 -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.raftHashicorp \\
        -master.volumeSizeLimitMB=256 -volume.max=32 -volume.minFreeSpace=0 -volume.preStopSeconds=0 \\
        -s3 -s3.port="$PORT" -s3.port.grpc=$((PORT + 1)) -s3.port.iceberg=0 \\
        -master.port=$((PORT + 2)) -master.port.grpc=$((PORT + 3)) \\
        -volume.port=$((PORT + 4)) -volume.port.grpc=$((PORT + 5)) \\
        -filer.port=$((PORT + 6)) -filer.port.grpc=$((PORT + 7)) &
      server=$!
      trap 'kill -9 $server' EXIT
      until curl --silent --fail --request PUT --aws-sigv4 aws:amz:us-east-1:s3 \\
        --header x-amz-content-sha256:UNSIGNED-PAYLOAD \\
        --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" "http://127.0.0.1:$PORT/backups"; do
        kill -0 $server
        sleep 0.2
      done
      echo the bucket exists
      wait $server
      """;

  private final TallyProcess process;
  private final int port;

  private S3Server(TallyProcess process, int port) {
    this.process = process;
    this.port = port;
  }

  /**
   * Starts a server with an empty bucket, and gives this JVM its credentials. Outside CI, skips the
   * test if SeaweedFS is not installed.
   */
  public static S3Server start(Processes processes) throws IOException {
    Prerequisites.programs("weed", "curl");
    System.setProperty("aws.accessKeyId", CREDENTIALS.get("AWS_ACCESS_KEY_ID"));
    System.setProperty("aws.secretAccessKey", CREDENTIALS.get("AWS_SECRET_ACCESS_KEY"));
    int port = Ports.base(0, 1, 2, 3, 4, 5, 6, 7);
    Map<String, String> environment = new HashMap<>(CREDENTIALS);
    environment.put("PORT", Integer.toString(port));
    TallyProcess process =
        processes.startScript(
            Files.writeString(processes.directory().resolve("s3.sh"), SCRIPT),
            processes.directory(),
            environment);
    process.awaitOutput("the bucket exists", Duration.ofMinutes(2));
    return new S3Server(process, port);
  }

  public int port() {
    return port;
  }

  public String endpoint() {
    return "http://127.0.0.1:" + port;
  }

  public void stop() {
    process.terminate();
  }
}
