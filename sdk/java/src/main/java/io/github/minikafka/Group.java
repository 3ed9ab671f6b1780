package io.github.minikafka;

import java.util.List;

/** The state of a group. */
public final class Group extends Result {
    Group(Json json) {
        super(json);
    }

    public String id() {
        return json.get("id").text();
    }

    /** Such as "Stable" or "Empty". */
    public String state() {
        return json.get("state").text();
    }

    public int coordinator() {
        return json.get("coordinator").integer();
    }

    public List<Member> members() {
        return json.get("members").list(Member::new);
    }

    /** The committed offset of a partition; -1 if there is none. */
    public long offset(String topic, int partition) {
        return json.get("offsets").list().stream()
                .filter(o -> o.get("topic").text().equals(topic) && o.get("partition").integer() == partition)
                .mapToLong(o -> o.get("offset").number()).findFirst().orElse(-1);
    }

    /** A member of a group. */
    public static final class Member extends Result {
        Member(Json json) {
            super(json);
        }

        public String id() {
            return json.get("id").text();
        }

        public String clientId() {
            return json.get("client_id").text();
        }

        /** Its partitions of a topic. */
        public List<Integer> assigned(String topic) {
            return json.get("assigned").get(topic).list(Json::integer);
        }
    }
}
