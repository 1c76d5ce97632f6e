package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.FlagsProvider;

/**
 * Sets the Armeria flags that can only be set JVM-wide. Loaded through {@code META-INF/services}.
 */
public final class PathFlags implements FlagsProvider {

  /** Called by the service loader. */
  public PathFlags() {}

  /** Overrides Armeria's defaults, but not an operator's system properties. */
  @Override
  public int priority() {
    return 100;
  }

  /**
   * By default, Armeria strips a path segment from the semicolon on, so the key {@code a;b} would
   * return the count of {@code a}.
   */
  @Override
  public Boolean allowSemicolonInPathComponent() {
    return true;
  }

  /**
   * By default, Armeria rejects a query string with {@code ../}, which a key may contain. No
   * parameter here names a file.
   */
  @Override
  public Boolean allowDoubleDotsInQueryString() {
    return true;
  }

  /**
   * Armeria caches routes by path and method, ignoring whether a request is a CORS preflight. After
   * a preflight, a plain OPTIONS request for the same path would fail.
   */
  @Override
  public String routeCacheSpec() {
    return "off";
  }

  /** Paths contain keys, so most counts would miss this cache and evict an entry. */
  @Override
  public String routeDecoratorCacheSpec() {
    return "off";
  }
}
