package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.SharedEntry;

/** Tests a shared ledger with manually controlled acknowledgements. */
final class SharedLedgerTest {

  private final List<CompletableFuture<Long>> unanswered = new ArrayList<>();
  private final List<SharedLedger> answers = new ArrayList<>();
  private final SharedLedger ledger =
      new SharedLedger(handle(), new Quorum(2, 2, 2), Runnable::run, answers::add);

  private WriteHandle handle() {
    return (WriteHandle)
        Proxy.newProxyInstance(
            SharedLedgerTest.class.getClassLoader(),
            new Class<?>[] {WriteHandle.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("getId")) {
                return 7L;
              }
              if (arguments[0] instanceof ByteBuf entry) {
                entry.release();
              }
              CompletableFuture<Long> append = new CompletableFuture<>();
              unanswered.add(append);
              return append;
            });
  }

  @Test
  void bundlesEntriesThatArriveDuringAWrite() {
    CompletableFuture<Void> first = ledger.append(SharedEntry.getDefaultInstance());
    CompletableFuture<Void> second = ledger.append(SharedEntry.getDefaultInstance());
    CompletableFuture<Void> third = ledger.append(SharedEntry.getDefaultInstance());
    assertThat(unanswered).hasSize(1);

    unanswered.get(0).complete(0L);
    assertThat(first).isCompleted();
    assertThat(unanswered).hasSize(2);
    assertThat(second).isNotDone();

    unanswered.get(1).complete(1L);
    assertThat(second).isCompleted();
    assertThat(third).isCompleted();
  }

  @Test
  void failsStalledAppends() {
    CompletableFuture<Void> sent = ledger.append(SharedEntry.getDefaultInstance());
    CompletableFuture<Void> waiting = ledger.append(SharedEntry.getDefaultInstance());
    CompletableFuture<Void> confirmation = ledger.confirm();
    ledger.failIfStalled(1);
    assertThat(sent).as("sent in this interval").isNotDone();

    ledger.failIfStalled(1);

    assertThat(ledger.hasFailed()).isTrue();
    assertThat(answers).contains(ledger);
    assertThat(
            List.of(sent, waiting, confirmation, ledger.append(SharedEntry.getDefaultInstance())))
        .allMatch(CompletableFuture::isCompletedExceptionally);
    int told = answers.size();
    unanswered.forEach(late -> late.complete(0L));
    assertThat(answers).as("late acknowledgements are ignored").hasSize(told);
  }
}
