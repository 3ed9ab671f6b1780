package io.github.minikafka.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;
import org.springframework.test.context.aot.DisabledInAotMode;

/**
 * Replaces {@code @EmbeddedKafka} on a test with a Spring context. The cluster is a bean of the type {@code Minikafka}, and lives
 * as long as the context. Its address is in the property {@code spring.embedded.kafka.brokers}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@DisabledInAotMode
@ExtendWith({Listener.Required.class, Listener.Construction.class})
public @interface EmbeddedMinikafka {
    /** Another name for count. */
    @AliasFor("count")
    public int value() default 1;

    /** The number of brokers. Most accidents need more than one. */
    @AliasFor("value")
    public int count() default 1;

    /** The topics to create, with a replica on each broker. Placeholders are resolved. */
    public String[] topics() default {};

    /** The number of partitions of these topics, and of those that are created automatically. */
    public int partitions() default 2;

    /** The port of each broker. By default they are free ones, unless the broker properties have listeners. */
    public int[] ports() default 0;

    /** Lines of server.properties. Placeholders are resolved. */
    public String[] brokerProperties() default {};

    /** A resource with further broker properties, such as classpath:broker.properties. */
    public String brokerPropertiesLocation() default "";

    /** A second property that gets the address. */
    public String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

    /** It has no effect. */
    public boolean controlledShutdown() default false;

    /** If it is false, the brokers have a listener EXTERNAL only if the property listeners names it. */
    public boolean kraft() default true;

    /** It has no effect. */
    public int adminTimeout() default 10;
}
