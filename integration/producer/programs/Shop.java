import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;

/** A producer with one of the behaviours that verdicts_test.go lists. */
final class Shop {
    private static final String KIND = System.getenv("MINIKAFKA_TEST_SHOP");
    private static final boolean TRANSACTIONAL = KIND.matches("aborts|never-aborts");
    private static final boolean CONNECTS_AT_START = KIND.matches("refuses-to-start|turns-off|keeps-failed-connect");

    private final KafkaProducer<String, String> producer;
    private TimeoutException connectError;
    private boolean hasSent;

    Shop(String servers) {
        var config = new Properties();
        config.put("bootstrap.servers", servers);
        config.put("max.block.ms", CONNECTS_AT_START || KIND.equals("fails-fast") ? "20000" : "120000");
        if (TRANSACTIONAL) {
            config.put("transactional.id", "shop");
        }
        producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        if (TRANSACTIONAL) {
            producer.initTransactions();
        }
        if (CONNECTS_AT_START) {
            connect();
        }
    }

    private void connect() {
        try {
            producer.partitionsFor("orders");
        } catch (TimeoutException error) {
            if (KIND.equals("refuses-to-start")) {
                producer.close();
                throw error;
            }
            connectError = error;
        }
    }

    void place(String key, String id) throws ExecutionException, InterruptedException {
        if (connectError != null && KIND.equals("turns-off")) {
            return;
        }
        if (connectError != null) {
            throw connectError;
        }
        if (TRANSACTIONAL) {
            sendInTransaction(key, id);
        } else {
            send(key, id);
        }
    }

    private void send(String key, String id) throws ExecutionException, InterruptedException {
        producer.send(new ProducerRecord<>("orders", key, id)).get();
        hasSent = true;
    }

    private void sendInTransaction(String key, String id) throws ExecutionException, InterruptedException {
        producer.beginTransaction();
        try {
            send(key, id);
        } catch (ExecutionException error) {
            if (KIND.equals("aborts")) {
                producer.abortTransaction();
            }
            throw error;
        }
        producer.commitTransaction();
    }

    void close() throws ExecutionException, InterruptedException {
        if (KIND.equals(hasSent ? "hangs-in-close" : "hangs-unconnected")) {
            send("shop", "goodbye");
        }
        producer.close();
    }
}
