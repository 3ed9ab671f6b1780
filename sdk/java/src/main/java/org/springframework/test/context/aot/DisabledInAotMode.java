package org.springframework.test.context.aot;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * Declares an annotation of Spring 6.1, so that the package can be built with Java 11 and Spring 5.3. It is not in the jar. At run
 * time Spring's own annotation takes its place, and with an older Spring the JVM ignores it.
 */
@Retention(RetentionPolicy.RUNTIME)
public @interface DisabledInAotMode {}
