package io.github.minikafka;

import java.util.List;
import java.util.stream.Collectors;

/** What has happened to the records. As a string, it is a story with the causes. */
public final class Report extends Result {
    Report(Json json) {
        super(json);
    }

    public long acknowledged() {
        return json.get("acknowledged").number();
    }

    public List<Finding> findings() {
        return json.get("findings").list(Finding::new);
    }

    /** What the report cannot know. */
    public List<String> limits() {
        return json.get("limits").list(Json::text);
    }

    public List<Total> producers() {
        return json.get("producers").list(Total::new);
    }

    public List<Finding> find(Finding.Kind... kinds) {
        return findings().stream().filter(finding -> List.of(kinds).contains(finding.kind())).collect(Collectors.toList());
    }

    /** Records that were acknowledged, and are no longer there. */
    public List<Finding> lost() {
        return find(Finding.Kind.LOST, Finding.Kind.READ_THEN_LOST);
    }

    /** Records that were sent once, and are there more than once. */
    public List<Finding> duplicated() {
        return find(Finding.Kind.DUPLICATED);
    }

    @Override
    public String toString() {
        return json.get("story").text().trim();
    }

    /** What has become of the records of a producer. */
    public static final class Total extends Result {
        Total(Json json) {
            super(json);
        }

        public String clientId() {
            return json.get("producer").get("client_id").text();
        }

        public long acknowledged() {
            return json.get("acknowledged").number();
        }

        /** The number of its records in findings of a kind. */
        public long count(Finding.Kind kind) {
            return json.get("findings").get(Server.word(kind)).number();
        }
    }
}
