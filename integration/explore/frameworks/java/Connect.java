import org.apache.kafka.connect.cli.ConnectStandalone;

/** Starts Kafka Connect as connect-standalone.sh does. */
public final class Connect {
    public static void main(String[] args) {
        ConnectStandalone.main(args);
    }
}
