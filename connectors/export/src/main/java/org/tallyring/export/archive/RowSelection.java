package org.tallyring.export.archive;

import java.util.List;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Decides which rows and deletions of an archive belong into the target of a replay. */
interface RowSelection {

  /** Names the source part. Two selections with different names do not fit into one target. */
  String name();

  /** The definition that the rows were counted under. */
  NamespaceDefinition definition();

  /** Whether the target got a row from its backup. */
  boolean isRestored(ArchivedRow row);

  /** Whether a row counts, unless its key was deleted. Gets the rows in order. */
  boolean includes(ArchivedRow row, boolean isInPeriod);

  boolean includes(ArchivedChange deletion);

  /** The changes of source positions that the target needs, in order. */
  List<ArchivedChange> positionChanges();

  /** Says which counts the rows that it has seen do not add up to. */
  List<String> omissions();
}
