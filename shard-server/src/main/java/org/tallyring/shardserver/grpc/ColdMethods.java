package org.tallyring.shardserver.grpc;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.call.AuditLog;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.rpc.call.MethodTable;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.LocalOnly;
import org.tallyring.shardserver.peer.PartStreams;
import org.tallyring.shardserver.peer.RequestReader;
import org.tallyring.shardserver.peer.ResponseWriter;
import org.tallyring.shardserver.peer.ShardParts;
import org.tallyring.transport.call.DirectMethods;

/**
 * The cold RPCs of a shard: a row per method, with its route and its handler. Fill it before the
 * server starts.
 *
 * <p>A handler runs on a virtual thread, and waits through {@link Blocking}. The row routes:
 *
 * <ul>
 *   <li><b>Here.</b> The shard that receives the call serves it.
 *   <li><b>Owner.</b> The call is forwarded to the one shard that can serve it.
 *   <li><b>Each.</b> Every shard serves a part, and the one that receives the call merges them.
 * </ul>
 */
final class ColdMethods {

  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  /** Finds the peer that must serve a request; empty if this shard must, or must reject it. */
  interface Owner<Q> extends Function<Q, Optional<Member>> {}

  /** Serves a streaming call from the parts of the shards. */
  interface StreamMerge<Q, R> {
    void handle(Q request, PartStreams<Q, R> parts, ResponseWriter<R> responses);
  }

  /** Serves a stream of requests, whose first message has been read. */
  interface Upload<Q, R> {
    void handle(Q first, RequestReader<Q> further, ResponseWriter<R> responses);
  }

  private final ShardRouting routing;
  private final @Nullable AuditLog audit;
  private final List<Consumer<MethodTable>> rows = new ArrayList<>();
  private DirectMethods directMethods = DirectMethods.NONE;

  /** Creates an empty table; {@code audit} is null if audit logging is disabled. */
  ColdMethods(ShardRouting routing, @Nullable AuditLog audit) {
    this.routing = routing;
    this.audit = audit;
  }

  /** Begins the row of a method. */
  <Q extends Message, R extends Message> Row<Q, R> row(MethodDescriptor<Q, R> method) {
    return new Row<>(method);
  }

  /** The unary methods, for the aggregator in this process. */
  DirectMethods directMethods() {
    return directMethods;
  }

  void addTo(MethodTable table) {
    rows.forEach(row -> row.accept(table));
  }

  /** A row, which one of its routing methods completes. */
  final class Row<Q extends Message, R extends Message> {
    private final MethodDescriptor<Q, R> method;
    private boolean needsSession;

    private Row(MethodDescriptor<Q, R> method) {
      this.method = method;
    }

    /** Rejects the calls at once while the shard has no ZooKeeper session. */
    Row<Q, R> withSession() {
      needsSession = true;
      return this;
    }

    void here(Function<Q, R> handler) {
      Function<Q, R> served = request -> serve(request, () -> handle(handler, request));
      directMethods = directMethods.with(method, DirectCalls.cold(served, routing.scheduler));
      add(
          ServerCalls.asyncUnaryCall(
              (request, call) -> Calls.respond(call, Blocking.fork(() -> served.apply(request)))));
    }

    /** A handler gets a routed request wherever it arrives, so it must check the ownership. */
    void atOwner(Owner<Q> owner, Function<Q, R> handler) {
      here(request ->
          ownerOf(request, owner)
              .map(peer -> forward(peer, LocalOnly.set(request)))
              .orElseGet(() -> handler.apply(request)));
    }

    void atEach(Function<Q, R> part, BiFunction<Q, ShardParts<Q, R>, R> merge) {
      var parts = new ShardParts<>(routing.shard.id(), routing.watch, routing.peers, method, part);
      here(request -> LocalOnly.isSet(request) ? part.apply(request) : merge.apply(request, parts));
    }

    void streamHere(BiConsumer<Q, ResponseWriter<R>> handler) {
      add(
          ServerCalls.asyncServerStreamingCall((request, call) ->
              start(call, responses -> serveStream(request, responses, handler))));
    }

    /** As {@link #atOwner}. */
    void streamAtOwner(Owner<Q> owner, BiConsumer<Q, ResponseWriter<R>> handler) {
      streamHere((request, responses) ->
          ownerOf(request, owner)
              .ifPresentOrElse(
                  peer -> stream(peer, request, responses::send),
                  () -> handler.accept(request, responses)));
    }

    /** As {@link #atEach}. */
    void streamAtEach(BiConsumer<Q, ResponseWriter<R>> part, StreamMerge<Q, R> merge) {
      streamHere((request, responses) -> {
        if (LocalOnly.isSet(request)) {
          part.accept(request, responses);
        } else {
          merge.handle(request, this::stream, responses);
        }
      });
    }

    void uploadHere(Upload<Q, R> handler) {
      add(
          ServerCalls.asyncBidiStreamingCall(call -> {
            RequestReader<Q> requests = new RequestReader<>((ServerCallStreamObserver<R>) call);
            BiConsumer<Q, ResponseWriter<R>> fromFirst =
                (first, responses) -> handler.handle(first, requests, responses);
            start(
                call,
                responses ->
                    requests.read().ifPresent(first -> serveStream(first, responses, fromFirst)));
            return requests;
          }));
    }

    /** A change outlasts its caller, so that the audit log has its outcome. */
    private R handle(Function<Q, R> handler, Q request) {
      return method.isSafe()
          ? handler.apply(request)
          : Blocking.untilDeadline(routing.scheduler, () -> handler.apply(request));
    }

    private void add(ServerCallHandler<Q, R> handler) {
      rows.add(table -> table.addStream(method, handler));
    }

    private void start(StreamObserver<R> call, Consumer<ResponseWriter<R>> handler) {
      ResponseWriter<R> responses = new ResponseWriter<>((ServerCallStreamObserver<R>) call);
      var _ =
          Blocking.forkAction(() -> handler.accept(responses))
              .whenComplete((done, failure) -> responses.end(failure));
    }

    private void serveStream(
        Q request, ResponseWriter<R> responses, BiConsumer<Q, ResponseWriter<R>> handler) {
      var _ =
          this.<@Nullable R>serve(
              request,
              () -> {
                handler.accept(request, responses);
                return responses.last();
              });
    }

    private <T extends @Nullable Message> T serve(Q request, Supplier<T> handler) {
      Supplier<T> withApiErrors =
          () -> {
            try {
              requireSession();
              return handler.get();
            } catch (RuntimeException | Error failure) {
              throw Calls.toStatus(failure);
            }
          };
      return audit == null || LocalOnly.isSet(request)
          ? withApiErrors.get()
          : audit.around(method, request, withApiErrors);
    }

    private void requireSession() {
      SessionState state = routing.coordination.sessionState();
      if (needsSession && state != SessionState.CONNECTED) {
        throw Errors.retryable(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_NO_SESSION,
            "the shard rejects this admin call while its ZooKeeper session is "
                + state
                + ". Check that ZooKeeper is reachable",
            RETRY_DELAY);
      }
    }

    private Optional<Member> ownerOf(Q request, Owner<Q> owner) {
      return LocalOnly.isSet(request) ? Optional.empty() : owner.apply(request);
    }

    private R forward(Member peer, Q request) {
      try {
        return await(routing.peers.call(peer, method, request));
      } catch (StatusRuntimeException failure) {
        Blocking.checkCancelled();
        throw Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_UNSPECIFIED
            ? failure
            : Errors.retryable(
                Code.UNAVAILABLE,
                ErrorReason.ERROR_REASON_NOT_READY,
                "cannot forward %s: shard %s did not respond. Retry"
                    .formatted(method.getBareMethodName(), peer.getId()),
                RETRY_DELAY);
      }
    }

    private void stream(Member peer, Q request, Consumer<R> responses) {
      routing.peers.stream(peer, method, LocalOnly.set(request), responses);
    }
  }
}
