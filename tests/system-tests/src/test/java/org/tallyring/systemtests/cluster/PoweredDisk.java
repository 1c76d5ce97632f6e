package org.tallyring.systemtests.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/**
 * A file system on its own loop device, whose power a test can cut. A cut is the ioctl {@code
 * FS_IOC_SHUTDOWN} without a flush of the log, which drops all that was not synced. It tears no
 * write. Not thread-safe.
 */
public final class PoweredDisk implements AutoCloseable {

  private static final long BYTES = 4L << 30;
  private static final String CONTROL = "written without fsync";

  private final Path image;
  private final Path directory;
  private final List<TallyProcess> powered = new ArrayList<>();

  private PoweredDisk(Path image, Path directory) {
    this.image = image;
    this.directory = directory;
  }

  /** Creates and mounts a file system of the type {@code ext4} or {@code xfs} in a directory. */
  public static PoweredDisk mount(String type, Path parent) throws IOException {
    Prerequisites.programs("mkfs." + type, "xfs_io", "findmnt", "losetup");
    Prerequisites.require(
        Files.isWritable(Path.of("/dev/loop-control")), "a loop device needs Linux and root");
    Path home = Files.createTempDirectory(parent, type).toRealPath();
    Path image = home.resolve("image");
    try (RandomAccessFile sparse = new RandomAccessFile(image.toFile(), "rw")) {
      sparse.setLength(BYTES);
    }
    run("mkfs." + type, "-q", image.toString());
    PoweredDisk disk = new PoweredDisk(image, Files.createDirectory(home.resolve("disk")));
    disk.attach();
    return disk;
  }

  public Path directory() {
    return directory;
  }

  /** Makes a process end with the next cut. */
  public TallyProcess power(TallyProcess process) {
    powered.add(process);
    return process;
  }

  /** Cuts the power and mounts the disk again. Fails unless that has lost an unsynced file. */
  public void cut() throws IOException {
    // On a directory that is not the mount point, the ioctl would stop the machine's own disk.
    String device = run("findmnt", "-no", "SOURCE", "--mountpoint", directory.toString());
    assertThat(run("losetup", "-nO", "BACK-FILE", device)).isEqualTo(image.toString());
    // The file is new, because ext4 and XFS flush a truncated one when it is closed.
    Path control = directory.resolve("control-" + UUID.randomUUID());
    Files.writeString(control, CONTROL, StandardOpenOption.CREATE_NEW);
    run("xfs_io", "-x", "-c", "shutdown", directory.toString());
    detach();
    attach();
    if (Files.exists(control)) {
      assertThat(Files.readString(control)).as("the control file").isNotEqualTo(CONTROL);
      Files.delete(control);
    }
  }

  private void attach() throws IOException {
    run("mount", "-o", "loop", image.toString(), directory.toString());
  }

  private void detach() throws IOException {
    powered.forEach(TallyProcess::kill9);
    powered.clear();
    run("umount", directory.toString());
  }

  @Override
  public void close() throws IOException {
    detach();
    Files.delete(image);
  }

  private static String run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(process.onExit().join().exitValue()).as("%s: %s", List.of(command), output).isZero();
    return output;
  }
}
