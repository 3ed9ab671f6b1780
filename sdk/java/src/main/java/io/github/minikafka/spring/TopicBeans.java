package io.github.minikafka.spring;

import io.github.minikafka.Minikafka;
import io.github.minikafka.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.test.util.ReflectionTestUtils;

/** Shows explore the settings that the application wants for its topics. */
final class TopicBeans {
    private TopicBeans() {}

    /**
     * Asks for the topics that exist with other settings, as when the annotation names them. Spring sends no request for those.
     * The brokers refuse this one, but explore sees it, and a strict test fails for unsafe settings in it.
     */
    static void requestHidden(Minikafka cluster, Collection<NewTopic> single, Collection<KafkaAdmin.NewTopics> groups) {
        List<NewTopic> topics = new ArrayList<>(single);
        for (KafkaAdmin.NewTopics group : groups) {
            topics.addAll(ReflectionTestUtils.<Collection<NewTopic>>invokeMethod(group, "getNewTopics")); // It is not public.
        }
        List<String> existing = cluster.topics();
        topics.removeIf(topic -> !existing.contains(topic.name()) || hasSettings(cluster.partition(topic.name(), 0), topic));
        if (!topics.isEmpty()) {
            try (Admin admin = Admin.create(cluster.clientProperties())) { // Its close waits for the response.
                admin.createTopics(topics); // Explore ignores a request that only validates.
            }
        }
    }

    private static boolean hasSettings(Partition partition, NewTopic wanted) {
        Map<Integer, List<Integer>> assigned = wanted.replicasAssignments();
        int replicas = assigned == null ? wanted.replicationFactor() : assigned.getOrDefault(0, List.of()).size();
        if (replicas > 0 && replicas != partition.replicas().size()) {
            return false;
        }
        return wanted.configs() == null || wanted.configs().entrySet().stream()
                .allMatch(config -> String.valueOf(config.getValue()).equals(partition.json().get("configs").get(config.getKey()).text()));
    }
}
