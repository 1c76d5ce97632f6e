package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.topology.window.WindowLevel;

/**
 * Checks that the public API stays compatible. {@code public-api.txt} lists the public classes and
 * members of the last release, one per line.
 *
 * <p>New members may change until they are released. At a release, replace the file with {@code
 * target/public-api.txt}, which this test writes.
 */
final class PublicApiTest {

  private static final Path CURRENT_API = Path.of("target", "public-api.txt");

  @Test
  void keepsEveryReleasedMember() throws Exception {
    Set<String> current = new TreeSet<>();
    publicClasses().forEach(type -> describe(type, current));
    Files.write(CURRENT_API, current);

    assertThat(current).containsAll(released());
  }

  private static List<String> released() throws IOException {
    try (InputStream file = PublicApiTest.class.getResourceAsStream("public-api.txt")) {
      return new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .toList();
    }
  }

  /**
   * The public classes of the API package, and the one class of another module that they require.
   */
  private static List<Class<?>> publicClasses() throws Exception {
    Package apiPackage = TallyringClient.class.getPackage();
    Path directory =
        Path.of(TallyringClient.class.getProtectionDomain().getCodeSource().getLocation().toURI())
            .resolve(apiPackage.getName().replace('.', '/'));
    List<Class<?>> classes = new ArrayList<>(List.of(WindowLevel.class));
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.class")) {
      for (Path file : files) {
        String name = file.getFileName().toString().replace(".class", "");
        classes.add(Class.forName(apiPackage.getName() + "." + name));
      }
    }
    classes.removeIf(type -> !isPublic(type));
    return classes;
  }

  private static boolean isPublic(Class<?> type) {
    return Modifier.isPublic(type.getModifiers())
        && (type.getDeclaringClass() == null || isPublic(type.getDeclaringClass()));
  }

  private static void describe(Class<?> type, Set<String> lines) {
    lines.add(type.toGenericString() + " extends " + type.getGenericSuperclass());
    for (Class<?> implemented : type.getInterfaces()) {
      lines.add(type.getName() + " implements " + implemented.getName());
    }
    members(type.getDeclaredFields()).map(Field::toGenericString).forEach(lines::add);
    members(type.getDeclaredConstructors()).map(Constructor::toGenericString).forEach(lines::add);
    members(type.getDeclaredMethods()).map(Method::toGenericString).forEach(lines::add);
  }

  /**
   * The accessible members: public ones, and protected methods and constructors of non-final
   * classes.
   */
  private static <M extends Member> Stream<M> members(M[] declared) {
    return Arrays.stream(declared)
        .filter(member -> !member.isSynthetic())
        .filter(member ->
            Modifier.isPublic(member.getModifiers())
                || (Modifier.isProtected(member.getModifiers())
                    && member instanceof Executable
                    && !Modifier.isFinal(member.getDeclaringClass().getModifiers())));
  }
}
