package org.tallyring.export.archive;

import java.util.List;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.Rejections;
import org.tallyring.files.ReplayTarget;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.recording.CountedRow;

/** Records the events of a recount as new increments, which the target may reject. */
final class RecountSink implements EventSink {

  private final ReplayTarget target;
  private final TallyringClient client;
  private final SourceRecorder source;
  private final String part;
  private boolean hasUndoneSamples;

  RecountSink(ReplayTarget target, long uid, String source, String part, Rejections rejections) {
    this.target = target;
    this.part = part;
    client =
        target
            .client()
            .onFailure(failure ->
                rejections.add(
                    failure.increment().toString(), String.valueOf(failure.cause().getMessage())))
            .build();
    try {
      this.source = client.source(source);
      if (this.source.countsId() != uid) {
        throw ConnectorException.failed(
            "namespace " + target.namespace() + " has just been replaced. Run the replay again");
      }
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  @Override
  public void send(List<Amount> amounts, long position, boolean withId) {
    ArchivedRow row = amounts.get(0).row();
    hasUndoneSamples |= row.sampleWeight() != 1 && row.isUndo();
    Increment.Builder event =
        amounts.size() > 1
            ? Increment.forKey(row.key())
            : Increment.builder(row.metric(), row.key());
    for (Amount amount : amounts) {
      amount.row().labels().forEach(event::label);
      long units = Sampling.unweighted(amount.units(), amount.row().sampleWeight());
      if (amounts.size() > 1) {
        event.amount(amount.row().metric(), units);
      } else if (row.kind().equals(CountedRow.VALUE)) {
        event.value(units);
      } else {
        event.delta(units);
      }
    }
    event.user(row.user()).eventTime(row.eventTime()).sampleWeight(row.sampleWeight());
    event.assuming(amounts.stream().map(Amount::metric).toList());
    if (withId) {
      event.eventId(row.eventId());
    }
    if (withId && !row.timed()) {
      source.recordWithAssignedTime(part, position, event.build());
    } else {
      source.record(part, position, event.build());
    }
  }

  @Override
  public void flush() {
    source.flush();
  }

  @Override
  public void finish(ReplayDeletions deletions) {
    if (hasUndoneSamples) {
      target.notes().accept("sampling errors are too high where sampled increments were undone");
    }
  }

  @Override
  public long applied() {
    return source.totals().applied();
  }

  @Override
  public long duplicates() {
    return source.totals().duplicate();
  }

  @Override
  public void close() {
    source.close();
    client.close();
  }
}
