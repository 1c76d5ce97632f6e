package org.tallyring.systemtests.driver;

import kafka.Kafka;
import kafka.tools.StorageTool;

/** Runs a Kafka broker process. Formats its log directory at the first start. */
final class BrokerProgram {

  private BrokerProgram() {}

  /** Runs until killed. The arguments are the properties file and the cluster id. */
  public static void main(String[] arguments) {
    String[] format = {
      "format", "--ignore-formatted", "--cluster-id", arguments[1], "--config", arguments[0]
    };
    int exitCode = StorageTool.execute(format, System.err);
    if (exitCode != 0) {
      throw new IllegalStateException("broker: its folder cannot be made");
    }
    Kafka.main(new String[] {arguments[0]});
  }
}
