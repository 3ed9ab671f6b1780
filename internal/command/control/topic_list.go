package control

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/server/cluster"
)

const topicHelp = `A topic is written in one of these ways, and commas separate several:

    orders                       1 partition, with a replica on each broker, up to three
    orders:6                     6 partitions
    orders:6:2                   6 partitions with 2 replicas
    orders:6:2:compact           the same with a cleanup.policy
    orders:6,retention.ms=1000   with configs; put a value with commas in brackets, as in name=[a,b]
    orders=0:1,1:2,2:0           3 partitions with these replicas: brokers 0 and 1 have partition 0,
                                 and broker 0 leads it

If you have started serve with num.partitions or default.replication.factor, they replace the numbers that you leave out.`

var (
	countedTopic = regexp.MustCompile(`^([^:=]+)(?::\+?0*([1-9]\d{0,8})(?::\+?0*([1-9]\d{0,3})(?::(compact|delete))?)?)?$`)
	placement    = regexp.MustCompile(`^\d+(:\d+)*$`)
	wordsOfList  = regexp.MustCompile(`(?:\[[^]]*]|[^,])*`) // Commas in brackets separate nothing.
	bracketed    = regexp.MustCompile(`^\[(.*)]$`)
	spaces       = regexp.MustCompile(`\s*([,:=])\s*`)
)

// TopicDefaults are the numbers for topics that name none. With 0, a topic gets one partition, or the cluster's choice of replicas.
type TopicDefaults struct{ Partitions, Replicas int }

// Fill returns a topic of [ParseTopics] with the numbers that it lacks.
func (d TopicDefaults) Fill(t cluster.Topic) cluster.Topic {
	if len(t.Replicas) == 0 {
		t.Partitions = cmp.Or(t.Partitions, d.Partitions, 1)
		t.ReplicationFactor = cmp.Or(t.ReplicationFactor, d.Replicas)
	}
	return t
}

// ParseTopics reads topics to create, as topics create --help describes them. Numbers that are left out are 0.
func ParseTopics(text string) (all []cluster.Topic, err error) {
	for _, word := range wordsOfList.FindAllString(spaces.ReplaceAllString(strings.TrimSpace(text), "$1"), -1) {
		if len(all) > 0 && extend(&all[len(all)-1], word) {
			continue
		}
		name, brokers, _ := strings.Cut(word, "=")
		t := cluster.Topic{Name: name, Configs: map[string]string{}}
		if m := countedTopic.FindStringSubmatch(word); m != nil {
			t.Name = m[1]
			t.Partitions, _ = strconv.Atoi(m[2])
			t.ReplicationFactor, _ = strconv.Atoi(m[3])
			if m[4] != "" {
				t.Configs[cleanupPolicy] = m[4]
			}
			all = append(all, t)
			continue
		}
		t.Replicas = map[int32][]int32{}
		validName := name != "" && !strings.Contains(name, ":")
		if !validName || !place(&t, brokers) {
			return nil, badRequest("%q: write name:partitions, name:partitions:replicas, or name=0:1,1:2 to place the replicas; "+
				"configs follow after commas", text)
		}
		all = append(all, t)
	}
	return all, nil
}

const cleanupPolicy = "cleanup.policy"

// extend reports whether a word belongs to the topic before it, and adds it there.
func extend(t *cluster.Topic, word string) bool {
	key, value, set := strings.Cut(word, "=")
	switch {
	case set && (strings.Contains(key, ".") || !placement.MatchString(value)):
		t.Configs[key] = bracketed.ReplaceAllString(value, "$1")
	case (word == "compact" || word == "delete") && t.Configs[cleanupPolicy] != "":
		t.Configs[cleanupPolicy] += "," + word
	default:
		return t.Replicas != nil && place(t, word)
	}
	return true
}

// place adds a partition to a topic, if the word names brokers, such as 0:1.
func place(t *cluster.Topic, word string) bool {
	var ids []int32
	for broker := range strings.SplitSeq(word, ":") {
		id, err := ParseID(broker)
		if err != nil {
			return false
		}
		ids = append(ids, id)
	}
	t.Replicas[int32(t.Partitions)] = ids
	t.Partitions++
	return true
}
