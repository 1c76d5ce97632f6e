package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.ErrorReason;

/** Checks the links, class names, page paths, index and error reasons of the documentation. */
final class DocsTest {

  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

  private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
  private static final Pattern FENCE = Pattern.compile("(?ms)^```.*?^```$");

  /** A class name in backticks, with an optional package and member. */
  private static final Pattern CLASS =
      Pattern.compile("`((?:[a-z-]+/)*)([A-Z][a-z0-9]+[A-Z]\\w*)(?:\\.([a-z]\\w*))?`");

  private static final Set<String> EXTERNAL_CLASSES =
      Set.of("HashMap", "AbortSignal", "BigInt", "TallyringError");

  /** A page of the manual, in the sources or where the Debian package installs it. */
  private static final Pattern PAGE_PATH =
      Pattern.compile("(?:\\bdocs|/usr/share/doc/tallyring)/([\\w/-]+\\.md)");

  private static final Pattern TEXT_FILE =
      Pattern.compile(".*\\.(conf|html|js|json|service|tpl|txt|xml|yaml|yml)|deploy/bin/.*");

  private static final Path DOCS = Path.of("docs");
  private static final Path INTERNALS = DOCS.resolve("internals");
  private static final String INDEX = "README.md";

  private static final String REASON = "ERROR_REASON_";

  private static final Map<Path, String> pages = new TreeMap<>();
  private static final Map<Path, String> sources = new TreeMap<>();
  private static final Map<Path, String> otherFiles = new TreeMap<>();

  @BeforeAll
  static void readTheProject() throws IOException {
    for (Path file : projectFiles(ROOT)) {
      String name = file.toString();
      if (name.endsWith(".md")) {
        pages.put(file, Files.readString(ROOT.resolve(file)));
      } else if (name.endsWith(".java") || name.endsWith(".proto")) {
        sources.put(file, Files.readString(ROOT.resolve(file)));
      } else if (TEXT_FILE.matcher(name).matches()) {
        // Test resources need not be UTF-8, and page paths are ASCII.
        otherFiles.put(file, Files.readString(ROOT.resolve(file), StandardCharsets.ISO_8859_1));
      }
    }
    assertThat(pages).hasSizeGreaterThan(5);
  }

  /** Does not enter build directories, which other modules may be changing concurrently. */
  private static List<Path> projectFiles(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        Path relative = ROOT.relativize(entry);
        if (relative.toString().startsWith(".")
            || entry.endsWith("target")
            || entry.endsWith("node_modules")) {
          continue;
        }
        if (Files.isRegularFile(entry)) {
          files.add(relative);
        } else if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
          files.addAll(projectFiles(entry));
        }
      }
    }
    return files;
  }

  @Test
  void everyLinkResolves() {
    List<String> dead = new ArrayList<>();
    pages.forEach((page, text) -> {
      for (MatchResult link : matches(LINK, text)) {
        String target = link.group(1);
        if (!target.matches("[a-z]+:.*") && !resolves(page, target)) {
          dead.add(page + ": " + target);
        }
      }
    });
    assertThat(dead).isEmpty();
  }

  private static boolean resolves(Path page, String target) {
    int hash = target.indexOf('#');
    String file = hash < 0 ? target : target.substring(0, hash);
    Path linked = file.isEmpty() ? page : page.resolveSibling(file).normalize();
    if (!Files.exists(ROOT.resolve(linked))) {
      return false;
    }
    return hash < 0 || anchors(pages.getOrDefault(linked, "")).contains(target.substring(hash + 1));
  }

  /** The anchors that GitHub derives from a page's headings. */
  private static Set<String> anchors(String text) {
    return matches(HEADING, FENCE.matcher(text).replaceAll("")).stream()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-'))
        .collect(Collectors.toSet());
  }

  @Test
  void everyPageThatSourcesAndDeploymentFilesMentionExists() {
    Map<Path, String> files = new TreeMap<>(sources);
    files.putAll(otherFiles);
    List<String> missing = new ArrayList<>();
    files.forEach((file, text) -> {
      for (MatchResult path : matches(PAGE_PATH, text)) {
        if (!pages.containsKey(DOCS.resolve(path.group(1)))) {
          missing.add(file + ": " + path.group());
        }
      }
    });
    assertThat(missing).isEmpty();
  }

  @Test
  void theReadmeInstallsEachLibraryWithoutItsChecks() {
    assertThat(pages.get(Path.of("README.md")))
        .contains(
            "org.tallyring:tallyring-client:",
            "pip install CHECKOUT/integrations/python",
            "npm install \"$(CHECKOUT/integrations/node/pack)\"");
    assertThat(ROOT.resolve("integrations/node/pack"))
        .isExecutable()
        .content()
        .doesNotContain("lint", "test", "check");
  }

  @Test
  void theIndexOfItsAudienceListsEveryPage() {
    Predicate<Path> internal = page -> page.startsWith(INTERNALS) && !page.endsWith(INDEX);
    assertThat(listedIn(DOCS))
        .containsAll(pagesIn(DOCS).filter(internal.negate()).toList())
        .noneMatch(internal);
    assertThat(listedIn(INTERNALS)).containsAll(pagesIn(INTERNALS).toList());
  }

  private static Stream<Path> pagesIn(Path directory) {
    return pages.keySet().stream()
        .filter(page -> page.startsWith(directory) && !page.equals(directory.resolve(INDEX)));
  }

  private static List<Path> listedIn(Path directory) {
    return matches(LINK, pages.getOrDefault(directory.resolve(INDEX), "")).stream()
        .map(link -> directory.resolve(link.group(1)).normalize())
        .toList();
  }

  @Test
  void everyClassThatIsNamedExists() {
    List<String> unknown = new ArrayList<>();
    pages.forEach((page, text) -> {
      // The changelog also names the classes that a release deleted.
      if (page.toString().endsWith("changelog.md")) {
        return;
      }
      for (MatchResult name : matches(CLASS, text)) {
        if (!EXTERNAL_CLASSES.contains(name.group(2)) && !exists(name)) {
          unknown.add(page + ": " + name.group());
        }
      }
    });
    assertThat(unknown).isEmpty();
  }

  /** Whether the name is a top-level Java class, or is declared in a proto file. */
  private static boolean exists(MatchResult name) {
    String file = "/" + name.group(1) + name.group(2) + ".java";
    Pattern member =
        Pattern.compile("\\b" + (name.group(3) == null ? name.group(2) : name.group(3)) + "\\b");
    Pattern declared = Pattern.compile("\\b(message|service|rpc|enum) " + name.group(2) + "\\b");
    return sources.entrySet().stream()
        .filter(source ->
            source.getKey().toString().endsWith(file)
                || (source.getKey().toString().endsWith(".proto")
                    && name.group(1).isEmpty()
                    && declared.matcher(source.getValue()).find()))
        .anyMatch(source -> member.matcher(source.getValue()).find());
  }

  @Test
  void theErrorReferenceListsExactlyTheErrorReasons() {
    String page = pages.get(Path.of("docs/reference/errors.md"));
    Set<String> listed = new TreeSet<>();
    for (String row : String.valueOf(page).lines().filter(line -> line.startsWith("|")).toList()) {
      String reasons = row.substring(row.lastIndexOf('|', row.length() - 2));
      matches(Pattern.compile("[A-Z][A-Z_]+"), reasons)
          .forEach(reason -> listed.add(reason.group()));
    }
    assertThat(listed)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(ErrorReason.values())
                .filter(reason ->
                    reason != ErrorReason.UNRECOGNIZED
                        && reason != ErrorReason.ERROR_REASON_UNSPECIFIED)
                .map(reason -> reason.name().substring(REASON.length()))
                .toList());
  }

  private static List<MatchResult> matches(Pattern pattern, String text) {
    Matcher matcher = pattern.matcher(text);
    return matcher.results().toList();
  }
}
