package org.tallyring.cli;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status.Code;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.proto.v1.BackUpRangeResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Serves incremental backups of one range with one history file, whose id is always the same. */
public final class FakeBackupSource implements AutoCloseable {

  /** A server of release 0.4.0 has an empty id and the token 0. */
  public record Cluster(String id, long defaultUid, long token, String history) {}

  final AtomicInteger filesSent = new AtomicInteger();
  public volatile Cluster cluster = new Cluster("", 0, 0, "");

  /** The default namespace's revision after it was listed. */
  volatile long revision;

  /** Namespaces that are listed, and then deleted. */
  volatile List<NamespaceDefinition> deleted = List.of();

  /** The attributes that the default namespace declares. */
  volatile List<String> attributes = List.of();

  /** The range's state, if it has any. */
  volatile ByteString state = ByteString.EMPTY;

  private final Server server;

  public FakeBackupSource() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Admin())
            .addService(new Topologies())
            .build()
            .start();
  }

  public String address() {
    return "127.0.0.1:" + server.getPort();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }

  private final class Topologies extends TopologyServiceGrpc.TopologyServiceImplBase {
    @Override
    public void getTopology(GetTopologyRequest request, StreamObserver<GetTopologyResponse> call) {
      call.onNext(
          GetTopologyResponse.newBuilder()
              .setTopology(Topology.newBuilder().setRangeCount(1).setClusterId(cluster.id()))
              .build());
      call.onCompleted();
    }
  }

  private final class Admin extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void listNamespaces(
        ListNamespacesRequest request, StreamObserver<ListNamespacesResponse> call) {
      call.onNext(
          ListNamespacesResponse.newBuilder()
              .addAllNamespaces(deleted)
              .addNamespaces(
                  NamespaceDefinition.newBuilder()
                      .setName("default")
                      .setUid(cluster.defaultUid())
                      .addAllAttributes(attributes))
              .build());
      call.onCompleted();
    }

    @Override
    public void getNamespace(
        GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> call) {
      GetNamespaceResponse.Builder response = GetNamespaceResponse.newBuilder();
      response.getNamespaceBuilder().setName("default").setRevision(revision);
      call.onNext(response.build());
      call.onCompleted();
    }

    @Override
    public void backUpRange(BackUpRangeRequest request, StreamObserver<BackUpRangeResponse> call) {
      if (!request.getNamespace().equals("default")) {
        call.onError(
            Errors.of(Code.NOT_FOUND, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND, "deleted"));
        return;
      }
      if (request.getRevision() != revision) {
        call.onError(
            Errors.of(Code.ABORTED, ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT, "changed"));
        return;
      }
      ByteString data = ByteString.copyFromUtf8(cluster.history());
      HistoryFile file =
          HistoryFile.newBuilder().setId(7).setToken(cluster.token()).setBytes(data.size()).build();
      call.onNext(BackUpRangeResponse.newBuilder().setKeys(3).build());
      if (!state.isEmpty()) {
        call.onNext(BackUpRangeResponse.newBuilder().setState(state).build());
      }
      call.onNext(BackUpRangeResponse.newBuilder().setFile(file).build());
      if (!request.getKnownFilesList().contains(file)) {
        filesSent.incrementAndGet();
        call.onNext(BackUpRangeResponse.newBuilder().setFileData(data).build());
      }
      call.onCompleted();
    }
  }
}
