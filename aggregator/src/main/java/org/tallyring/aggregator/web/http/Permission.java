package org.tallyring.aggregator.web.http;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.access.Role;

/** Declares the permission of a route that has no equivalent RPC. See {@link PermissionOf}. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Permission {
  Scope value();

  Role role() default Role.READ;
}
