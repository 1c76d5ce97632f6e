package org.tallyring.export.archive;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Selects the rows of an archive's latest uid, for a target that has none of them. */
record Recount(ArchiveHistory history) implements RowSelection {

  static final String NAME = "events";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public NamespaceDefinition definition() {
    return history.last().getNamespace();
  }

  @Override
  public boolean isRestored(ArchivedRow row) {
    return false;
  }

  @Override
  public boolean includes(ArchivedRow row, boolean isInPeriod) {
    return isInPeriod
        && row.namespaceUid() == definition().getUid()
        && row.metricVersion() >= definition().getDeletedMetricsOrDefault(row.metric(), 0);
  }

  @Override
  public boolean includes(ArchivedChange deletion) {
    return deletion.getNamespaceUid() == definition().getUid();
  }

  @Override
  public List<ArchivedChange> positionChanges() {
    return List.of();
  }

  @Override
  public List<String> omissions() {
    List<String> omissions = new ArrayList<>(ArchiveHistory.gaps(history.changes(Archive.GAP)));
    history.changes(Archive.RESTORE).stream()
        .filter(this::includes)
        .findFirst()
        .ifPresent(restore ->
            omissions.add(
                "a restore replaced the counts at "
                    + restore.getTime()
                    + ". The archive lacks the restored counts, so only later increments are counted"));
    return omissions;
  }
}
