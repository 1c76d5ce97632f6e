package org.tallyring.files.accesslog;

import java.util.Locale;
import java.util.Set;

/**
 * Recognizes requests for the assets of a page. Documents, archives, audio and video are not among
 * them, because their downloads are worth counting.
 */
public final class StaticFiles {

  private static final Set<String> EXTENSIONS =
      Set.of(
          "css js mjs map wasm webmanifest apng avif bmp gif ico jpeg jpg png svg webp eot otf ttf woff woff2"
              .split(" ", -1));

  private StaticFiles() {}

  /** Whether a path, without its query string, is that of a static file. */
  public static boolean isStatic(String path) {
    int dot = path.lastIndexOf('.');
    return path.equals("/robots.txt")
        || (dot >= 0 && EXTENSIONS.contains(path.substring(dot + 1).toLowerCase(Locale.ROOT)));
  }
}
