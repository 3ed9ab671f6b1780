package io.github.minikafka.spring;

import io.github.minikafka.Minikafka;
import io.github.minikafka.TestLifecycle;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InterruptException;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.MessageListenerContainer;

/** The listeners and producers of a context during one exploration. None of them may carry a record into the next cluster. */
final class ClientBeans implements TestLifecycle.Clients {
    /** A listener can be waiting for a send, which by default takes up to two minutes. */
    private static final Duration STOPPED_WITHIN = Duration.ofMinutes(3);
    private static final Duration ASSIGNED_WITHIN = Duration.ofSeconds(30);

    private final ApplicationContext context;
    // As they were before the exploration:
    private final List<MessageListenerContainer> listeners;
    private final Set<String> assignments;

    ClientBeans(ApplicationContext context) {
        this.context = context;
        listeners = runningListeners();
        assignments = assignments();
    }

    @Override
    public void start(Minikafka cluster) {
        TopicBeans.requestHidden(cluster, beans(NewTopic.class), beans(KafkaAdmin.NewTopics.class));
        listeners.forEach(MessageListenerContainer::start);
        // The test may have waited for its listeners in a @BeforeEach, which does not run again.
        // An accident can keep them from joining, so the test also begins when the time is up.
        long deadlineNs = System.nanoTime() + ASSIGNED_WITHIN.toNanos(); // A test can mock Instant.now.
        try {
            while (!assignments().containsAll(assignments) && System.nanoTime() - deadlineNs < 0) {
                Thread.sleep(20);
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    @Override
    public void stop() {
        stopListeners(); // first, because they may send
        beans(ProducerFactory.class).forEach(factory -> unlessUnsupported(factory::reset));
        for (KafkaTemplate<?, ?> template : beans(KafkaTemplate.class)) { // Its factory need not be a bean, and a mock has none.
            unlessUnsupported(() -> Stream.ofNullable(template.getProducerFactory()).forEach(ProducerFactory::reset));
        }
    }

    private static void unlessUnsupported(Runnable call) {
        try {
            call.run();
        } catch (UnsupportedOperationException e) {
            // These methods are optional. For example, a RoutingKafkaTemplate has no single factory.
        }
    }

    private void stopListeners() {
        List<MessageListenerContainer> running = runningListeners();
        CountDownLatch stopped = new CountDownLatch(running.size());
        running.forEach(listener -> listener.stop(stopped::countDown)); // Without a callback, stop gives up silently.
        try {
            if (!stopped.await(STOPPED_WITHIN.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException("minikafka: a listener has not stopped within " + STOPPED_WITHIN.toMinutes()
                        + " minutes, so its records could reach the next run: let its method return when the test ends");
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    private List<MessageListenerContainer> runningListeners() {
        Stream<MessageListenerContainer> annotated =
                beans(KafkaListenerEndpointRegistry.class).stream().flatMap(registry -> registry.getListenerContainers().stream());
        return Stream.concat(annotated, beans(MessageListenerContainer.class).stream())
                .filter(MessageListenerContainer::isRunning).distinct().collect(Collectors.toList());
    }

    /** Returns which groups read which topics. A group may divide the partitions differently each time. */
    private Set<String> assignments() {
        Set<String> all = new HashSet<>();
        for (MessageListenerContainer listener : listeners) {
            unlessUnsupported(() -> Stream.ofNullable(listener.getAssignedPartitions()).flatMap(Collection::stream)
                    .forEach(partition -> all.add(listener.getGroupId() + " " + partition.topic())));
        }
        return all;
    }

    private <T> Collection<T> beans(Class<T> type) {
        return BeanFactoryUtils.beansOfTypeIncludingAncestors(context, type, false, false).values();
    }
}
