import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** An endpoint of Spring Boot that waits for each send. Its brokers come from the environment. */
@EnableAutoConfiguration
@RestController
public class Shop {
    @Autowired KafkaTemplate<String, String> kafka;

    @PostMapping("/orders/{number}")
    public void order(@PathVariable("number") String number) throws Exception {
        kafka.send("orders", "order-" + number).get();
    }

    public static void main(String[] args) {
        SpringApplication.run(Shop.class, "--server.address=127.0.0.1", "--server.port=" + System.getenv("MINIKAFKA_PORT"));
    }
}
