import java.util.Objects;
import java.util.Scanner;
import java.util.concurrent.ExecutionException;

/** The adapter of the shop for minikafka test-producer. */
final class Adapter {
    private Adapter() {}

    public static void main(String[] args) throws ExecutionException, InterruptedException {
        Shop shop = new Shop(Objects.requireNonNull(System.getenv("KAFKA_BOOTSTRAP_SERVERS"), "the address of the brokers is missing"));
        System.out.println("started");
        for (var input = new Scanner(System.in); input.hasNext(); ) {
            String[] keyAndId = input.next().split(":");
            try {
                shop.place(keyAndId[0], keyAndId[1]);
                System.out.println(keyAndId[1] + " delivered");
            } catch (ExecutionException | RuntimeException error) {
                System.out.println(keyAndId[1] + " failed: " + error);
            }
        }
        shop.close();
    }
}
