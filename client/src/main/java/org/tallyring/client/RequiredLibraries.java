package org.tallyring.client;

import com.google.protobuf.MapFieldBuilder;
import com.google.rpc.ErrorInfo;
import io.grpc.LoadBalancerRegistry;
import io.grpc.Metadata;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusOr;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.BlockingClientCall;
import io.grpc.util.AdvancedTlsX509TrustManager;
import java.util.concurrent.Callable;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.transport.channel.ChannelCache;

/**
 * Checks that the application provides the client's libraries, in versions that work together. The
 * client would otherwise first use most of them on its own thread, some only after an error.
 */
final class RequiredLibraries {

  private static final String SHADED = ", or use tallyring-client-shaded instead";
  private static final String GRPC =
      "Use one version of all gRPC artifacts, 1.70.0 or later, by importing io.grpc:grpc-bom"
          + SHADED;
  private static final String PROTOBUF = "Use protobuf-java 3.25.5 or later" + SHADED;
  private static final String LITE_MARSHALLERS = "io.grpc.protobuf.lite.ProtoLiteUtils";

  private RequiredLibraries() {}

  /**
   * Probes each library after those that it needs, so that the first failure names the right one. A
   * class that stands for a minimum version first appeared in that version.
   *
   * @throws IllegalStateException with the remedy
   */
  static void check() {
    require("slf4j-api", add("org.slf4j"), () -> LoggerFactory.class);
    require("protobuf-java", PROTOBUF, () -> MapFieldBuilder.class);
    require("tallyring-topology", add("tallyring.topology"), () -> KeyHash.class);
    require("hash4j", add("com.dynatrace.hash4j"), () -> new KeyHash("default"));
    require(
        "tallyring-proto",
        "Use the client's version of it, and not together with tallyring-client-shaded",
        () -> RecordRequest.getDefaultInstance().toByteString());
    require(
        "proto-google-common-protos",
        "Add it, with a protobuf-java that is at least as new as the one it depends on" + SHADED,
        () -> ErrorInfo.getDefaultInstance());
    require("grpc-api", GRPC, () -> StatusOr.class);
    require(
        "guava",
        add("com.google.common") + ". It must be at least as new as the one that gRPC depends on",
        () -> Metadata.Key.of("probe", Metadata.ASCII_STRING_MARSHALLER));
    require("perfmark-api", add("io.perfmark"), () -> Class.forName("io.perfmark.PerfMark"));
    require("grpc-stub", GRPC, () -> BlockingClientCall.class);
    require("grpc-util", GRPC, () -> AdvancedTlsX509TrustManager.class);
    require("grpc-protobuf", GRPC, () -> ProtoUtils.class);
    require("grpc-protobuf-lite", GRPC, () -> Class.forName(LITE_MARSHALLERS));
    require("tallyring-transport", add("tallyring.transport"), () -> ChannelCache.class);
    require("grpc-netty-shaded", GRPC, () -> NettyChannelBuilder.class);
    require("grpc-core", GRPC, () -> NettyChannelBuilder.forTarget("localhost"));
    warnOfMixedVersions();
    if (LoadBalancerRegistry.getDefaultRegistry().getProvider("pick_first") == null
        || NameResolverRegistry.getDefaultRegistry().getProviderForScheme("dns") == null) {
      throw new IllegalStateException(
          "The Tallyring client cannot find gRPC's load balancer or name resolver. Merge the files"
              + " in META-INF/services when you pack the application into one jar, as Maven Shade's"
              + " ServicesResourceTransformer does"
              + SHADED
              + ".");
    }
  }

  /** Only a warning, because some pairs work. Others fail when they first connect. */
  private static void warnOfMixedVersions() {
    Package core = NettyChannelBuilder.class.getClassLoader().getDefinedPackage("io.grpc.internal");
    String transport = NettyChannelBuilder.class.getPackage().getImplementationVersion();
    if (core != null && transport != null && !transport.equals(core.getImplementationVersion())) {
      FailureLog.write(
          "grpc-netty-shaded %s may be unable to connect with grpc-core %s. %s."
              .formatted(transport, core.getImplementationVersion(), GRPC));
    }
  }

  /** An automatic module, such as the client, cannot require the modules that it needs. */
  private static String add(String module) {
    return RequiredLibraries.class.getModule().isNamed()
        ? "Add `requires " + module + ";` to module-info.java"
        : "Add it to the class path";
  }

  private static void require(String artifact, String remedy, Callable<?> probe) {
    try {
      var _ = probe.call();
    } catch (Exception | LinkageError e) {
      throw new IllegalStateException(
          "The Tallyring client cannot use %s, which is missing or incompatible. %s."
              .formatted(artifact, remedy),
          e);
    }
  }
}
