package org.tallyring.files.content;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/** Streams the single file in a ZIP archive, or identifies the archive as an Excel workbook. */
final class ZipContent extends FilterInputStream {

  private static final int NAMES_SHOWN = 5;

  private final ZipFile zip;
  private final boolean workbook;

  /** The temporary copy to delete on close; null if there is none to delete. */
  private final @Nullable Path copy;

  private ZipContent(InputStream in, ZipFile zip, boolean workbook, @Nullable Path copy) {
    super(in);
    this.zip = zip;
    this.workbook = workbook;
    this.copy = copy;
  }

  /**
   * Opens an archive.
   *
   * @param copied whether to delete it on close, unless it is a workbook, which is read again
   * @throws IOException with a message for the user unless it is a workbook or has exactly one file
   */
  static ZipContent open(Path archive, boolean copied) throws IOException {
    ZipFile zip = ZipFile.builder().setPath(archive).get();
    try {
      if (zip.getEntry("xl/workbook.xml") != null) {
        return new ZipContent(InputStream.nullInputStream(), zip, true, null);
      }
      List<ZipArchiveEntry> files =
          Collections.list(zip.getEntries()).stream().filter(ZipContent::isFile).toList();
      rejectUnsupported(zip, files);
      return new ZipContent(zip.getInputStream(files.get(0)), zip, false, copied ? archive : null);
    } catch (IOException e) {
      zip.close();
      throw e;
    }
  }

  private static void rejectUnsupported(ZipFile zip, List<ZipArchiveEntry> files)
      throws IOException {
    if (zip.getEntry("xl/workbook.bin") != null) {
      throw new IOException("it is a binary Excel workbook; save it as .xlsx or CSV");
    }
    if (zip.getEntry("mimetype") != null && zip.getEntry("content.xml") != null) {
      throw new IOException("it is an OpenDocument file; save the sheet as .xlsx or CSV");
    }
    if (zip.getEntry("[Content_Types].xml") != null) {
      throw new IOException("it is an Office document without sheets; save its table as CSV");
    }
    if (files.size() != 1) {
      String names =
          files.stream()
              .limit(NAMES_SHOWN)
              .map(ZipArchiveEntry::getName)
              .collect(Collectors.joining(", "));
      throw new IOException(
          "it is a zip archive of "
              + files.size()
              + " files"
              + (files.isEmpty()
                  ? ""
                  : " (" + names + (files.size() > NAMES_SHOWN ? ", ..." : "") + ")")
              + "; extract it and import the files you need");
    }
    if (!zip.canReadEntryData(files.get(0))) {
      throw new IOException("it is a password-protected zip archive; extract it first");
    }
  }

  /** Excludes directories and macOS metadata. */
  private static boolean isFile(ZipArchiveEntry entry) {
    String name = entry.getName();
    return !entry.isDirectory() && !name.startsWith("__MACOSX/") && !name.endsWith(".DS_Store");
  }

  /** Whether the archive is an Excel workbook, in which case this stream is empty. */
  boolean isWorkbook() {
    return workbook;
  }

  @Override
  public void close() throws IOException {
    super.close();
    zip.close();
    if (copy != null) {
      Files.deleteIfExists(copy);
    }
  }
}
