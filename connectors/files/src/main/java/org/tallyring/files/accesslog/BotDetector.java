package org.tallyring.files.accesslog;

import java.util.HashMap;
import java.util.Map;
import ua_parser.Parser;

/**
 * Recognizes crawlers by their user agent, with the rules of uap-core. Not thread-safe.
 *
 * <p>{@code curl} and an empty user agent are not crawlers.
 */
public final class BotDetector {

  /** The device family under which uap-core lists crawlers. */
  private static final String SPIDER = "Spider";

  private static final int MAX_CACHED = 10_000;

  /** A lookup tries hundreds of regular expressions, and a log has few distinct agents. */
  private final Map<String, Boolean> cache = new HashMap<>();

  /** Loads the rules on first use, so that other imports do not pay for them. */
  private static final class Rules {
    static final Parser PARSER = new Parser();
  }

  public BotDetector() {}

  /** Whether a user agent is that of a crawler. An empty one is not. */
  public boolean isBot(String agent) {
    if (cache.size() == MAX_CACHED) {
      cache.clear();
    }
    return cache.computeIfAbsent(
        agent, text -> SPIDER.equals(Rules.PARSER.parseDevice(text).family));
  }
}
