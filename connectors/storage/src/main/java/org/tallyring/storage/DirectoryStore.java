package org.tallyring.storage;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.transport.file.DurableFiles;

/** Stores files in a local directory. Its own files start with a dot, and are not listed. */
public final class DirectoryStore implements ObjectStore {

  private static final String LOCK = ".lock";
  private static final String SCRATCH = ".part";
  private static final String WRITTEN = ".write";

  private final Path root;

  /** The temporary files in use. Their names repeat, so that crashes leave only a few behind. */
  private final Set<String> writing = ConcurrentHashMap.newKeySet();

  private @Nullable FileChannel lock;

  public DirectoryStore(Path root) {
    this.root = root;
  }

  /** Whether a directory entry is the lock or an unfinished write, which a crash leaves behind. */
  public static boolean isWorkingFile(Path entry) {
    return entry.endsWith(LOCK)
        || String.valueOf(entry.getFileName()).matches(Pattern.quote(WRITTEN) + "[0-9]*");
  }

  @Override
  public boolean isLocal() {
    return true;
  }

  @Override
  public String describe(String name) {
    return root.resolve(name).toString();
  }

  @Override
  public void lock() throws IOException {
    DurableFiles.createDirectories(root);
    lock =
        FileChannel.open(root.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (lock.tryLock() == null) {
        throw new LockedException(root.toString());
      }
    } catch (OverlappingFileLockException byThisProcess) {
      throw new LockedException(root.toString());
    }
  }

  @Override
  public NavigableMap<String, Long> list(String directory) throws IOException {
    NavigableMap<String, Long> files = new TreeMap<>();
    list(directory, files);
    return files;
  }

  private void list(String directory, Map<String, Long> files) throws IOException {
    if (!Files.isDirectory(root.resolve(directory))) {
      return;
    }
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(root.resolve(directory), "[!.]*")) {
      for (Path entry : entries) {
        String name = directory + entry.getFileName();
        if (Files.isRegularFile(entry)) {
          files.put(name, Files.size(entry));
        } else if (!name.equals("lost+found")) {
          // The root of a volume has that directory, which only root can read.
          list(name + "/", files);
        }
      }
    }
  }

  @Override
  public Optional<byte[]> read(String name) throws IOException {
    try {
      return Optional.of(Files.readAllBytes(root.resolve(name)));
    } catch (NoSuchFileException absent) {
      return Optional.empty();
    }
  }

  @Override
  public byte[] readEnd(String name, int bytes) throws IOException {
    try (InputStream in = Files.newInputStream(root.resolve(name))) {
      in.skipNBytes(Math.max(0, Files.size(root.resolve(name)) - bytes));
      return in.readAllBytes();
    }
  }

  @Override
  public Path localCopy(String name) {
    return root.resolve(name);
  }

  @Override
  public Path scratchFile() {
    return root.resolve(SCRATCH);
  }

  @Override
  public void commit(String name) throws IOException {
    DurableFiles.replace(scratchFile(), root.resolve(name));
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    String temporary = WRITTEN;
    for (int i = 1; !writing.add(temporary); i++) {
      temporary = WRITTEN + i;
    }
    try {
      DurableFiles.replace(Files.write(root.resolve(temporary), content), root.resolve(name));
    } finally {
      writing.remove(temporary);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    DurableFiles.delete(root.resolve(name));
  }

  @Override
  public void close() throws IOException {
    if (lock != null) {
      lock.close();
    }
  }
}
