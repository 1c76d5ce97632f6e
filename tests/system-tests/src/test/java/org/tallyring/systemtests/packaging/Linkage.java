package org.tallyring.systemtests.packaging;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import net.bytebuddy.jar.asm.ClassReader;

/**
 * Resolves every field and method that Tallyring's classes refer to, against a class path. A run
 * would find only those on the paths that it takes.
 */
final class Linkage {

  private static final int FIELD_REFERENCE = 9;
  private static final int INTERFACE_METHOD_REFERENCE = 11;

  private record Reference(String owner, String member) {}

  private final ClassLoader loader;
  private final Map<Class<?>, Set<String>> members = new HashMap<>();

  private Linkage(ClassLoader loader) {
    this.loader = loader;
  }

  /** Returns the missing classes, and the missing members as {@code CLASS.NAME}. */
  static Set<String> unresolved(List<Path> classPath) throws IOException {
    Set<Reference> references = new HashSet<>();
    List<URL> urls = new ArrayList<>();
    for (Path jar : classPath) {
      urls.add(jar.toUri().toURL());
      if (jar.getFileName().toString().startsWith("tallyring-")) {
        collect(jar, references);
      }
    }
    try (URLClassLoader loader =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      return new Linkage(loader).unresolved(references);
    }
  }

  private static void collect(Path jar, Set<Reference> references) throws IOException {
    try (JarFile file = new JarFile(jar.toFile())) {
      for (JarEntry entry : Collections.list(file.entries())) {
        if (entry.getName().endsWith(".class")) {
          collect(new ClassReader(file.getInputStream(entry)), references);
        }
      }
    }
  }

  /** Reads the constant pool, as in section 4.4.2 of the JVM specification. */
  private static void collect(ClassReader type, Set<Reference> references) {
    char[] buffer = new char[type.getMaxStringLength()];
    for (int i = 1; i < type.getItemCount(); i++) {
      int item = type.getItem(i);
      int tag = item == 0 ? 0 : type.readByte(item - 1);
      if (tag >= FIELD_REFERENCE && tag <= INTERFACE_METHOD_REFERENCE) {
        int nameAndType = type.getItem(type.readUnsignedShort(item + 2));
        references.add(
            new Reference(
                type.readClass(item, buffer).replace('/', '.'),
                type.readUTF8(nameAndType, buffer) + " " + type.readUTF8(nameAndType + 2, buffer)));
      }
    }
  }

  private Set<String> unresolved(Set<Reference> references) {
    Set<String> missing = new TreeSet<>();
    for (Reference reference : references) {
      // Micrometer is optional, and the JDK has methods with polymorphic signatures.
      if (reference.owner.matches("(\\[|java\\.|io\\.micrometer\\.|.*\\.TallyringMetrics).*")) {
        continue;
      }
      try {
        Class<?> owner = Class.forName(reference.owner, false, loader);
        if (!has(owner, reference.member)) {
          missing.add(reference.owner + "." + reference.member.split(" ", 2)[0]);
        }
      } catch (ClassNotFoundException | LinkageError e) {
        missing.add(e.toString());
      }
    }
    return missing;
  }

  private boolean has(Class<?> type, String member) {
    if (members.computeIfAbsent(type, Linkage::declared).contains(member)) {
      return true;
    }
    List<Class<?>> parents = new ArrayList<>(List.of(type.getInterfaces()));
    if (type != Object.class) {
      parents.add(type.isInterface() ? Object.class : type.getSuperclass());
    }
    return parents.stream().anyMatch(parent -> has(parent, member));
  }

  /** The members that Tallyring's classes can access, each as its name and descriptor. */
  private static Set<String> declared(Class<?> type) {
    Map<Member, String> all = new HashMap<>();
    for (var field : type.getDeclaredFields()) {
      all.put(field, field.getName() + " " + field.getType().descriptorString());
    }
    for (var method : type.getDeclaredMethods()) {
      all.put(
          method, describe(method.getName(), method.getReturnType(), method.getParameterTypes()));
    }
    for (var constructor : type.getDeclaredConstructors()) {
      all.put(constructor, describe("<init>", void.class, constructor.getParameterTypes()));
    }
    if (!type.getName().startsWith("org.tallyring.")) {
      all.keySet()
          .removeIf(each -> (each.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0);
    }
    return new HashSet<>(all.values());
  }

  private static String describe(String name, Class<?> result, Class<?>[] parameters) {
    return name + " " + MethodType.methodType(result, parameters).toMethodDescriptorString();
  }
}
