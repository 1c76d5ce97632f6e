package org.tallyring.files;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.MappingException;
import org.tallyring.proto.internal.v1.RowDigest;

/**
 * Reads the files of earlier imports again, with the options of this one. That gives the digests
 * that the cluster lacks: of a short time, or of the rows as other options map them. Not
 * thread-safe.
 */
final class EarlierFiles {

  private record Excerpt(FileImport of, long firstSecond, long lastSecond) {}

  private final Replay current;
  private final NamespaceMetrics metrics;
  private final Map<Excerpt, Optional<RowDigest>> digests = new HashMap<>();

  EarlierFiles(Replay current, NamespaceMetrics metrics) {
    this.current = current;
    this.metrics = metrics;
  }

  /**
   * Digests the rows that an import has between two times.
   *
   * @return empty if its file is gone, was modified, or does not have the columns of this import
   */
  Optional<RowDigest> digest(FileImport of, long firstSecond, long lastSecond) {
    return digests.computeIfAbsent(new Excerpt(of, firstSecond, lastSecond), this::read);
  }

  private Optional<RowDigest> read(Excerpt excerpt) {
    FileImport of = excerpt.of;
    try {
      InputFile file = InputFile.of(of.path(), InputStream.nullInputStream());
      long modified = file.location().getModifiedMillis();
      if (!file.isRegular()
          || List.copyOf(of.segments()).getLast().stored().getModifiedMillis() != modified) {
        return Optional.empty();
      }
      Replay replay =
          new Replay(
              current.plan(),
              new Rejections(line -> {}),
              Progress.SILENT,
              current.now(),
              note -> {});
      replay.checkForUndo(List.of(file));
      replay.files().settle(metrics, LogPositions.none(), /* detectsMarks= */ true);
      FileSurvey survey = new FileSurvey();
      replay.survey(
          file,
          0,
          metrics,
          row -> {
            Long time = row.timeMillis();
            if (time != null
                && FileSurvey.second(time) >= excerpt.firstSecond
                && FileSurvey.second(time) <= excerpt.lastSecond
                && of.times().excluding(time) == null
                && of.segmentAt(row.span().start()) != null) {
              survey.add(row);
            }
          });
      return Optional.of(survey.digest());
    } catch (IOException | ConnectorException | MappingException unusable) {
      return Optional.empty();
    }
  }
}
