import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.main.Main;

/** A route of Apache Camel from one topic to another. */
public final class Route extends RouteBuilder {
    @Override
    public void configure() {
        from("kafka:orders?brokers={{env:KAFKA_BOOTSTRAP_SERVERS}}&groupId=billing&autoOffsetReset=earliest")
            .transform(simple("bill for ${body}"))
            .to("kafka:bills?brokers={{env:KAFKA_BOOTSTRAP_SERVERS}}");
    }

    public static void main(String[] args) throws Exception {
        var main = new Main();
        main.configure().addRoutesBuilder(new Route());
        main.run(args);
    }
}
