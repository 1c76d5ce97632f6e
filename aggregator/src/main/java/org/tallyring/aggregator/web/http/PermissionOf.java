package org.tallyring.aggregator.web.http;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Gives a route the permission of its equivalent RPC. A route with neither this annotation nor
 * {@link Permission} is denied to all callers.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface PermissionOf {
  /** The RPC in {@code tallyring.v1}, such as {@code AdminService/ListBookies}. */
  String value();
}
