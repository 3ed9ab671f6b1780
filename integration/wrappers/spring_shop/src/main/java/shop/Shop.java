package shop;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaTemplate;

/** Sends orders to Kafka, and ships those that arrive. */
@SpringBootApplication
public class Shop {
    final BlockingQueue<String> shipped = new LinkedBlockingQueue<>();
    private final KafkaTemplate<String, String> template;

    Shop(KafkaTemplate<String, String> template) {
        this.template = template;
    }

    @Bean
    static NewTopic orders() {
        return TopicBuilder.name("orders").partitions(1).replicas(3).build();
    }

    void order(String item) {
        template.send("orders", item).join();
    }

    CompletableFuture<?> place(String customer, String item) {
        return template.sendDefault(customer, item);
    }

    @KafkaListener(topics = "orders", groupId = "shipping", properties = "auto.offset.reset=earliest", autoStartup = "${shipping:false}")
    void ship(String item) {
        shipped.add(item);
    }
}
