package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/** Runs the {@code sh} blocks of a page, and compares the output with its {@code text} blocks. */
public final class Scenes {

  private static final Duration TIMEOUT = Duration.ofMinutes(9);
  private static final Pattern BLOCK =
      Pattern.compile("^```(sh|text)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
  private static final String END = "--- end of block ---\n";

  /** Commands and their expected output, which is empty if no text block follows. */
  private record Scene(String commands, String output) {}

  private final String page;
  private final List<Scene> scenes = new ArrayList<>();

  private Scenes(String page) {
    this.page = page;
  }

  /** Reads the blocks of a page, whose path is relative to {@code docs/}. */
  public static Scenes of(String page) throws IOException {
    // Without it, a block that polls a server would never end.
    Prerequisites.programs("curl");
    Scenes found = new Scenes(page);
    Matcher block =
        BLOCK.matcher(Files.readString(BuildPaths.root().resolve("docs").resolve(page)));
    while (block.find()) {
      if (block.group(1).equals("sh")) {
        found.scenes.add(new Scene(block.group(2), ""));
      } else {
        Scene last = found.scenes.remove(found.scenes.size() - 1);
        found.scenes.add(new Scene(last.commands, block.group(2)));
      }
    }
    return found;
  }

  /** Replaces a text in all commands, such as the default address of a server. */
  Scenes replace(String text, String replacement) {
    scenes.replaceAll(scene -> new Scene(scene.commands.replace(text, replacement), scene.output));
    return this;
  }

  /** The number of {@code sh} blocks. */
  public int size() {
    return scenes.size();
  }

  /**
   * Runs all blocks in one shell at the project root, and compares every output line. Returns the
   * standard error.
   */
  public String run(Processes processes, Map<String, String> environment) throws IOException {
    return run(processes, BuildPaths.root(), environment);
  }

  /** Runs all blocks in one shell in the given directory, and compares every output line. */
  String run(Processes processes, Path directory, Map<String, String> environment)
      throws IOException {
    StringBuilder script =
        new StringBuilder("trap '[ -z \"$cluster\" ] || kill -9 $cluster 2>/dev/null' EXIT\n");
    scenes.forEach(
        scene -> script.append(scene.commands).append("printf '%s' '").append(END).append("'\n"));
    Path file = processes.directory().resolve(Path.of(page).getFileName() + ".sh");
    Files.writeString(file, script);
    Map<String, String> all = new HashMap<>(environment);
    all.put("TMPDIR", processes.directory().toString());

    TallyProcess bash = processes.startScript(file, directory, all);

    assertThat(bash.awaitExit(TIMEOUT)).as(bash.stderr()).isZero();
    String[] printed = bash.stdout().split(END, -1);
    assertThat(printed).as(bash.stderr()).hasSize(scenes.size() + 1);
    for (int i = 0; i < scenes.size(); i++) {
      assertThat(withoutTimestamps(printed[i]))
          .as("%s%s", scenes.get(i).commands, bash.stderr())
          .isEqualTo(withoutTimestamps(scenes.get(i).output));
    }
    return bash.stderr();
  }

  private static String withoutTimestamps(String text) {
    return text.replaceAll("as of \\S+Z", "as of now").stripTrailing();
  }
}
