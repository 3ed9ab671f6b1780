import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** A listener of Spring Boot that waits for each send. Its brokers come from the environment. */
@EnableAutoConfiguration
public class Billing {
    @Autowired KafkaTemplate<String, String> kafka;

    @KafkaListener(topics = "orders", groupId = "billing")
    public void bill(String order) throws Exception {
        kafka.send("bills", "bill for " + order).get();
    }

    public static void main(String[] args) {
        new SpringApplicationBuilder(Billing.class).web(WebApplicationType.NONE).run(args);
    }
}
