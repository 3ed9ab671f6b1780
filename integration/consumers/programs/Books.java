import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.Explore;
import io.github.minikafka.Minikafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;

/** The explored test of a consumer. Its arguments are whether it remembers its ids, its protocol, and the accidents to skip. */
public class Books {
    private static List<String> arguments;

    public static void main(String[] args) {
        arguments = List.of(args);
        new Books().books();
    }

    @Test
    void books() {
        var options = new ArrayList<>(List.of("--topic=payments:1", "--set=min.insync.replicas=2"));
        arguments.stream().skip(2).forEach(name -> options.add("--skip=" + name));
        Explore.explore(Books::book, options.toArray(String[]::new));
    }

    private static void book(Minikafka kafka) {
        var ids = List.of("payment-001", "payment-002");
        ids.forEach(id -> kafka.produce("payments", id));
        boolean idempotent = Boolean.parseBoolean(arguments.get(0));
        var config = kafka.clientProperties();
        config.putAll(Map.of("group.id", "books", "group.protocol", arguments.get(1), "auto.offset.reset", "earliest"));
        var booked = new HashSet<String>();
        int total = 0;
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("payments"));
            while (!booked.containsAll(ids)) {
                for (var payment : consumer.poll(Duration.ofSeconds(1))) {
                    if (booked.add(payment.value()) || !idempotent) {
                        total += 100;
                    }
                }
            }
        }
        assertEquals(200, total, "the total is " + total);
    }
}
