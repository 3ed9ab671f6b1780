package io.github.minikafka;

import java.util.List;

/** The state of a cluster. */
public final class Status extends Result {
    Status(Json json) {
        super(json);
    }

    public String clusterId() {
        return json.get("cluster_id").text();
    }

    public List<NodeStatus> brokers() {
        return json.get("brokers").list(NodeStatus::new);
    }

    public List<NodeStatus> controllers() {
        return json.get("controllers").list(NodeStatus::new);
    }

    public List<Partition> partitions() {
        return json.get("partitions").list(Partition::new);
    }

    /** The state of a broker or controller. */
    public static final class NodeStatus extends Result {
        NodeStatus(Json json) {
            super(json);
        }

        public int id() {
            return json.get("id").integer();
        }

        /** Such as "running", "paused" or "crashed". */
        public String state() {
            return json.get("state").text();
        }
    }
}
