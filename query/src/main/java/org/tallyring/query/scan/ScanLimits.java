package org.tallyring.query.scan;

import com.google.common.collect.ImmutableMap;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AttributedKey;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.ScanGroupOrBuilder;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequestOrBuilder;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.v1.ErrorReason;

/** Stops a scan whose result gets too large. One instance counts for one result. */
public final class ScanLimits {

  /** Maximum number of groups, and of ranked keys, in a result. */
  public static final int MAX_ROWS = 100_000;

  /** Maximum number of rows that all ranges build for named keys with zeros: about 50 MB. */
  private static final int MAX_ZEROS = 200_000;

  /** Maximum total size of the sketches in a result, in bytes. */
  private static final long MAX_SKETCH_BYTES = 32 << 20;

  private static final long MAX_ATTRIBUTE_BYTES = 16 << 20;
  private static final ImmutableMap<String, String> OF_GROUPS = ImmutableMap.of("limit", "groups");

  private long attributeBytes;
  private long groups;
  private long rows;
  private long sketchBytes;

  /** The error of a query that exceeds a limit. */
  public static StatusRuntimeException exceeded(String limit) {
    return exceeded(limit, Map.of());
  }

  private static StatusRuntimeException exceeded(String limit, Map<String, String> metadata) {
    return Errors.of(
        Status.Code.OUT_OF_RANGE,
        ErrorReason.ERROR_REASON_QUERY_LIMIT,
        "the query exceeds the limit of "
            + limit
            + ". Add a filter, or use a shorter time, a longer step or a smaller k",
        metadata);
  }

  /**
   * Rejects a scan that would build too many rows, before any range starts it. With zeros, a range
   * builds up to {@code k} rows of its named keys in every slice, even if nothing was counted.
   *
   * @param periods the number of such scans that run at the same time
   */
  public static void checkZeros(ScanRequestOrBuilder request, int ranges, int periods) {
    ScanPlan plan = request.getPlan();
    long keys = Math.min(plan.getKeysCount(), (long) request.getRows().getK() * ranges);
    if (plan.getZeros() && keys * plan.getSlicesCount() * periods > MAX_ZEROS) {
      throw exceeded("200,000 rows of keys in steps");
    }
  }

  /** Counts groups and rows, and throws once there are too many. */
  public void add(int newGroups, int newRows) {
    groups += newGroups;
    rows += newRows;
    if (groups > MAX_ROWS) {
      throw tooManyGroups();
    }
    if (rows > MAX_ROWS) {
      throw exceeded("100,000 ranked keys");
    }
  }

  /** Counts the attributes that a row shows, and throws once they are too large. */
  public void add(AttributedKey key) {
    attributeBytes += key.getSerializedSize();
    if (attributeBytes > MAX_ATTRIBUTE_BYTES) {
      throw exceeded("16 MiB of shown attributes");
    }
  }

  static StatusRuntimeException tooManyGroups() {
    return exceeded("100,000 groups", OF_GROUPS);
  }

  /** Whether a scan has failed for the number of its groups. */
  public static boolean hasTooManyGroups(Throwable failure) {
    return Errors.metadataOf(failure).equals(OF_GROUPS);
  }

  /** The number of rows around some probes. */
  public static int neighbors(List<ProbePosition> positions) {
    int rows = 0;
    for (ProbePosition position : positions) {
      rows += position.getAboveCount() + position.getBelowCount();
    }
    return rows;
  }

  void add(ScanGroupOrBuilder group) {
    add(1, group.getRowsCount() + neighbors(group.getPositionsList()));
    for (Sum sum : group.getSumsList()) {
      sketchBytes += sum.getUsers().size();
    }
    if (sketchBytes > MAX_SKETCH_BYTES) {
      throw exceeded("32 MiB of sketches of distinct users");
    }
  }
}
