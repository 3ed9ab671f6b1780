import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.kafka.core.ProducerFactory;

/** Prints the config that Spring Boot makes of its arguments for a producer. It creates no client. */
public class SpringConfig {
    public static void main(String[] args) {
        try (var context = new SpringApplicationBuilder(KafkaAutoConfiguration.class).run(args)) {
            context.getEnvironment().getRequiredProperty("spring.kafka.bootstrap-servers");
            ProducerFactory<?, ?> factory = context.getBean(ProducerFactory.class);
            factory.getConfigurationProperties().forEach((name, value) -> System.out.println(name + "=" + value));
        }
    }
}
