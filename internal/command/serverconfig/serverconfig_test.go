package serverconfig_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/command/serverconfig"
	"github.com/minikafka/minikafka/server/cluster"
)

// describe shows the options, the notes and the error that variables and mounted files give.
func describe(t *testing.T, variables string, files map[string]string) string {
	t.Helper()
	source := serverconfig.Source{Image: true, Root: t.TempDir(), Env: map[string]string{}}
	for variable := range strings.FieldsSeq(variables) {
		name, value, _ := strings.Cut(variable, "=")
		source.Env[name] = strings.NewReplacer("ROOT", filepath.ToSlash(source.Root), "␣", " ").Replace(value)
	}
	writeFiles(t, source.Root, files)
	s, err := source.Read()
	if s == nil || err != nil {
		return fmt.Sprint("no settings: ", err)
	}
	o := cluster.Options{Brokers: 2, Configs: map[string]string{"num.partitions": "7"}, Users: map[string]string{}}
	o.KafkaVersion = source.Env["VERSION"]
	if source.Env["BROKERS"] == "1" {
		o.Brokers = 1
	}
	ofImage := source.Notes(s)
	notes, err := s.Apply(&o, o.Brokers)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%+v %q", o, slices.Concat(ofImage, notes, serverconfig.SpreadPorts(&o)))
}

func TestSettings(t *testing.T) {
	t.Parallel()
	hostname, _ := os.Hostname()
	const sasl, ssl = "KAFKA_LISTENERS=SASL_SSL://:1 ", "KAFKA_LISTENERS=SSL://:1 "
	const zk, two = "KAFKA_ZOOKEEPER_CONNECT=z:1 ", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT,B:PLAINTEXT KAFKA_LISTENERS="
	const generated = "KAFKA_OPTS=-Djava.security.auth.login.config=/opt/bitnami/kafka/config/kafka_jaas.conf "
	const login = "-Djava.security.auth.login.config="
	placeholder := map[string]string{"/jaas": "// users\r" + `KafkaServer { a.PlainLoginModule required user_a="${p}"; };`}
	for _, c := range []struct {
		variables string
		files     map[string]string
		want      string
	}{
		{"KAFKA_HOME=/k KAFKA_PORT=tcp://a:1 KAFKA_NODE_ID=", nil, "no settings: <nil>"},
		{"KAFKA_NODE_ID=1 KAFKA_CFG_NODE_ID=4 KAFKA_BROKER_RACK=r", nil, "BrokerIDs:[4 5] Racks:[r r]"},
		{"KAFKA_KRAFT_CLUSTER_ID=abc", nil, "ClusterID:abc"},
		{"KAFKA_NODE_ID=x", nil, `node.id: "x" is not`},
		{"KAFKA_NUM_PARTITIONS=3", nil, "num.partitions:7"},
		{"KAFKA_NODE_ID=3", map[string]string{"/mnt/shared/config/server.properties": "node.id=1\nbroker.rack = r "}, "BrokerIDs:[3 4] Racks:[r r]"},
		{"", map[string]string{"/mnt/shared/config/server.properties": "services:\n  kafka:"}, "no config of a broker"},
		{"KAFKA_CREATE_TOPICS=a:1:1,b:3:1:compact", nil, "{Name:b Partitions:3 ReplicationFactor:1 Replicas:map[] Configs:map[cleanup.policy:compact]"},
		{"KAFKA_CREATE_TOPICS=a:1:1:delete␣--config=retention.ms=5␣--config␣segment.ms=6,b:3:1", nil, "Configs:map[cleanup.policy:delete retention.ms:5 segment.ms:6]} {Name:b"},
		{"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", nil, "offsets.topic.replication.factor:2"},
		{"KAFKA_LOG_DIRS=/d KAFKA_A__B___C=1 KAFKA_NUM_IO_THREADS=1 KAFKA_SSL_KEY_PASSWORD=p", nil, `here: a_b-c, log.dirs, num.io.threads, ssl.key.password"]`},
		{"VERSION=3.9.1 KAFKA_NODE_ID=1 KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS=5", nil, "log.message.timestamp.difference.max.ms:5"},
		{"VERSION=4.0 KAFKA_NODE_ID=1 KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS=5", nil, "without effect here: log.message.timestamp.difference.max.ms"},
		{"KAFKA_PROCESS_ROLES=controller", nil, "remove this node"},
		{"KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:1,2@b:1", nil, "does not join the other nodes"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://[::1]:1", nil, "Listen:[[::1]:1] Advertise:[[::1]:1]"},
		{"KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://a:1", nil, "Listen:[:9092] Advertise:[a:1]"},
		{"KAFKA_ADVERTISED_HOST_NAME=a", nil, "Listen:[:9092] Advertise:[a:9092]"},
		{"KAFKA_CFG_ZOOKEEPER_CONNECT=z:1", nil, "Listen:[:9092] Advertise:[" + hostname + ":9092]"},
		{ssl, nil, "Advertise:[" + hostname + ":1]"},
		{ssl + "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:1", nil, "add it to listeners"},
		{"KAFKA_LISTENERS=SSL://9093", nil, `listeners: listener "SSL://9093": write NAME://host:port`},
		{ssl + "KAFKA_ADVERTISED_LISTENERS=SSL://kafka", nil, `advertised.listeners: listener "SSL://kafka"`},
		{"KAFKA_LISTENERS=OUTER://:1", nil, `listener "OUTER": give it PLAINTEXT`},
		{"KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer", nil, "StandardAuthorizer"},
		{sasl + "KAFKA_CLIENT_USERS=a,b KAFKA_CLIENT_PASSWORDS=1,2", nil, "Users:map[a:1 b:2]"},
		{sasl + "KAFKA_CLIENT_USERS=a,b KAFKA_CLIENT_PASSWORDS=1", nil, "a password for each"},
		{sasl, nil, "the listener SASL_SSL has no users"},
		{sasl + "KAFKA_SSL_CLIENT_AUTH=required", nil, "listener.name.sasl_ssl.ssl.client.auth:none"},
		{sasl + "KAFKA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH=required", nil, "listener.name.sasl_ssl.ssl.client.auth:required"},
		{
			sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=ROOT/jaas",
			map[string]string{"/jaas": "sasl_ssl.KafkaServer { a.ScramLoginModule required username=a password=\"};\"; };\n// sasl_ssl.KafkaServer {};\nKafkaServer { x required; };"},
			"Users:map[a:};]",
		},
		{ssl + "KAFKA_SSL_KEYSTORE_FILENAME=k KAFKA_SSL_KEYSTORE_CREDENTIALS=c", map[string]string{"/etc/kafka/secrets/c": "p\r\n"}, "/etc/kafka/secrets/k ssl.keystore.password:p]"},
		{ssl + "KAFKA_CERTIFICATE_PASSWORD=p", map[string]string{"/bitnami/kafka/config/certs/kafka.keystore.jks": ""}, "certs/kafka.keystore.jks ssl.keystore.password:p "},

		// Names and placeholders.
		{"KAFKA_LISTENERS=SSL://a:1 KAFKA_ADVERTISED_LISTENERS=SSL://a:1", nil, "Listen:[a:1] Advertise:[a:1]"},
		{"KAFKA_LISTENERS=SSL://a:1", nil, "Listen:[a:1] Advertise:[a:1]"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://_{HOSTNAME_COMMAND}:1", nil, "no shell to run HOSTNAME_COMMAND"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:_{PORT_COMMAND}", nil, "no shell to run PORT_COMMAND"},
		{"KAFKA_BROKER_RACK=_{HOSTNAME_COMMAND}", nil, "no shell to run HOSTNAME_COMMAND"},
		{"KAFKA_ADVERTISED_HOST_NAME=${HOST_IP}", nil, `"${HOST_IP}", which looks like a placeholder`},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://<your-ip>:1", nil, "looks like a placeholder"},
		{"KAFKA_NODE_ID=1 KAFKA_MIN_INSYNC_REPLICA=2 KAFKA_HEAP_OPTS=a", nil, "heap.opts, min.insync.replica (did you mean min.insync.replicas?)"},

		// JAAS files.
		{sasl + "KAFKA_OPTS=-Dp=a␣" + login + "ROOT/jaas␣-Dp=b=c", placeholder, `user_a="b=c"`},
		{sasl + `KAFKA_OPTS="` + login + "other␣" + login + `file://ROOT/jaas␣-Dp=b"`, placeholder, `user_a="b"`},
		{sasl + "KAFKA_OPTS=" + login + "ROOT/jaas", placeholder, `jaas: line 2: "${p}" has no value`},

		// Loopback.
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:1", nil, "Listen:[127.0.0.1:1] Advertise:[localhost:1]"},
		{"KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://127.0.0.1:1", nil, "Listen:[127.0.0.1:9092]"},
		{"KAFKA_ADVERTISED_HOST_NAME=LOCALHOST KAFKA_PORT=1", nil, "Listen:[127.0.0.1:1]"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:1 MINIKAFKA_LISTEN=:9092", nil, "Listen:[:1]"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:1 MINIKAFKA_LISTEN=10.0.0.1:9092", nil, "Listen:[10.0.0.1:1]"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:1 KAFKA_LISTENERS=PLAINTEXT://:1", nil, "Listen:[:1]"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:1,SSL://kafka:5", nil, "Listen:[:1]"},
		{"KAFKA_NODE_ID=1 MINIKAFKA_LISTEN=:9092", nil, "} []"},

		// Ports.
		{two + "A://:1,B://:2", nil, "2 apart: A on :1,:3; B on :2,:4"},
		{two + "A://localhost:1,B://0.0.0.0:2,SSL://:3", nil, "3 apart: A on localhost:1,localhost:4;"},
		{two + "A://:10,B://:20 KAFKA_ADVERTISED_LISTENERS=A://a:1,B://a:2", nil, "2 apart: A on :10,:12"},
		{two + "A://:1,B://:3", nil, "} []"},
		{two + "A://127.0.0.1:1,B://127.0.0.2:2", nil, "} []"},

		// wurstmeister's image.
		{"KAFKA_ADVERTISED_HOST_NAME=a KAFKA_PORT=1", nil, "Listen:[:1] Advertise:[a:1]"},
		{zk + "KAFKA_PORT=tcp://b:1 KAFKA_HOST_NAME=a KAFKA_ADVERTISED_PORT=2", nil, "Listen:[:9092] Advertise:[a:2]"},
		{zk + "HOSTNAME_COMMAND=hostname", nil, "HOSTNAME_COMMAND is not run"},
		{`KAFKA_CREATE_TOPICS=a:1:1\nb:2:1:compact,delete\n KAFKA_CREATE_TOPICS_SEPARATOR=$'\n'`, nil, "{Name:b Partitions:2 ReplicationFactor:1 Replicas:map[] Configs:map[cleanup.policy:compact,delete]"},
		{`KAFKA_CREATE_TOPICS="a:1:1␣b:1:3," KAFKA_CREATE_TOPICS_SEPARATOR=;␣`, nil, "lowered to the number of --brokers: the replicas of b"},

		// Bitnami's image.
		{sasl + "KAFKA_CLIENT_USERS=a;b␣c KAFKA_CLIENT_PASSWORDS=1;2␣3", nil, "Users:map[a:1 b:2 c:3]"},
		{sasl + "KAFKA_CLIENT_USERS=a,b KAFKA_CLIENT_PASSWORDS=1;2,3", nil, "Users:map[a:1;2 b:3]"},
		{sasl + "KAFKA_CLIENT_PASSWORDS_FILE=ROOT/p KAFKA_BROKER_USER=b KAFKA_BROKER_PASSWORD=2", map[string]string{"/p": "1\n"}, "Users:map[b:2 user:1]"},
		{sasl + "KAFKA_CLIENT_PASSWORDS_FILE=ROOT/p", nil, "KAFKA_CLIENT_PASSWORDS_FILE: "},
		{sasl + generated + "KAFKA_CLIENT_USERS=a KAFKA_CLIENT_PASSWORDS=1", nil, "Users:map[a:1]"},
		{sasl + generated, map[string]string{"/bitnami/kafka/config/kafka_jaas.conf": "KafkaServer {x required;};"}, "plain.sasl.jaas.config:x"},
		{
			sasl + "KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256",
			map[string]string{"/bitnami/kafka/config/kafka_jaas.conf": "KafkaServer {a.ScramLoginModule required username=a password=\"1\";};"},
			"Users:map[a:1]",
		},
		{sasl + "KAFKA_MOUNTED_CONF_DIR=/c", map[string]string{"/c/kafka_jaas.conf": "KafkaServer {x required;};"}, "plain.sasl.jaas.config:x"},
		{sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=ROOT/jaas", nil, "the JAAS file in KAFKA_OPTS"},
		{sasl + "KAFKA_TLS_SASL_SSL_CLIENT_AUTH=required", nil, "listener.name.sasl_ssl.ssl.client.auth:required"},

		// Other nodes.
		{zk + "BROKERS=1 KAFKA_BROKER_ID=1 KAFKA_ADVERTISED_HOST_NAME=10.0.0.2", nil, `} ["settings without effect`},
		{zk + "BROKERS=1 KAFKA_BROKER_ID=2", nil, "(broker.id=2), but this cluster does not join the other nodes: keep one node"},
		{zk + "BROKERS=1 KAFKA_ADVERTISED_HOST_NAME=kafka-2 KAFKA_MIN_INSYNC_REPLICAS=2", nil, "(the host kafka-2, several replicas)"},
		{zk + "BROKERS=1 KAFKA_ADVERTISED_HOST_NAME=kafka1", nil, `} ["settings without effect`},
		{"BROKERS=1 KAFKA_ZOOKEEPER_CONNECT=a:1,b:1", nil, "(several ZooKeeper servers)"},
	} {
		if got := describe(t, c.variables, c.files); !strings.Contains(got, c.want) {
			t.Errorf("%s: want %s in\n%s", c.variables, c.want, got)
		}
	}
}

func TestTokensNeedNoUsers(t *testing.T) {
	t.Parallel()
	for variable, want := range map[string]bool{
		"KAFKA_SASL_ENABLED_MECHANISMS=OAUTHBEARER":                        false,
		"KAFKA_LISTENER_NAME_SASL_SSL_SASL_ENABLED_MECHANISMS=OAUTHBEARER": false,
		"KAFKA_SASL_ENABLED_MECHANISMS=OAUTHBEARER,PLAIN":                  true,
	} {
		got := describe(t, "KAFKA_LISTENERS=SASL_SSL://:1 "+variable, nil)
		if !strings.Contains(got, "mechanisms:OAUTHBEARER") || strings.Contains(got, "has no users") != want {
			t.Errorf("%s: %s", variable, got)
		}
	}
}
