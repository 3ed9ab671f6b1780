package serverconfig_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/serverconfig"
	"github.com/minikafka/minikafka/server/cluster"
)

// describe shows the options, the notes and the error that variables and mounted files give.
func describe(t *testing.T, variables string, files map[string]string) string {
	t.Helper()
	source := serverconfig.Source{Image: true, Root: t.TempDir(), Env: map[string]string{}}
	for variable := range strings.FieldsSeq(variables) {
		name, value, _ := strings.Cut(variable, "=")
		source.Env[name] = strings.ReplaceAll(value, "ROOT", filepath.ToSlash(source.Root))
	}
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(source.Root+name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(source.Root+name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, err := source.Read()
	if s == nil || err != nil {
		return fmt.Sprint("no settings: ", err)
	}
	o := cluster.Options{Brokers: 2, Configs: map[string]string{"num.partitions": "7"}, Users: map[string]string{}}
	notes, err := s.Apply(&o)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%+v %q", o, notes)
}

func TestSettings(t *testing.T) {
	t.Parallel()
	hostname, _ := os.Hostname()
	const sasl, ssl = "KAFKA_LISTENERS=SASL_SSL://:1 ", "KAFKA_LISTENERS=SSL://:1 "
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
		{"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", nil, "offsets.topic.replication.factor:2"},
		{"KAFKA_LOG_DIRS=/d KAFKA_A__B___C=1 KAFKA_NUM_IO_THREADS=1 KAFKA_SSL_KEY_PASSWORD=p", nil, `here: a_b-c, log.dirs, num.io.threads, ssl.key.password"]`},
		{"KAFKA_PROCESS_ROLES=controller", nil, "remove this node"},
		{"KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:1,2@b:1", nil, "does not join the other nodes"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://[::1]:1", nil, "Listen:[:1] Advertise:[[::1]:1]"},
		{"KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://a:1", nil, "Listen:[:9092] Advertise:[a:1]"},
		{"KAFKA_ADVERTISED_HOST_NAME=a", nil, "Listen:[:9092] Advertise:[a:9092]"},
		{"KAFKA_CFG_ZOOKEEPER_CONNECT=z:1", nil, "Listen:[:9092] Advertise:[" + hostname + ":9092]"},
		{ssl, nil, "Advertise:[" + hostname + ":1]"},
		{ssl + "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:1", nil, "add it to listeners"},
		{"KAFKA_LISTENERS=OUTER://:1", nil, `listener "OUTER": give it PLAINTEXT`},
		{"KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer", nil, "StandardAuthorizer"},
		{sasl + "KAFKA_CLIENT_USERS=a,b KAFKA_CLIENT_PASSWORDS=1,2", nil, "Users:map[a:1 b:2]"},
		{sasl + "KAFKA_CLIENT_USERS=a,b KAFKA_CLIENT_PASSWORDS=1", nil, "a password for each"},
		{sasl, nil, "the listener SASL_SSL has no users"},
		{sasl + "KAFKA_SSL_CLIENT_AUTH=required", nil, "listener.name.sasl_ssl.ssl.client.auth:none"},
		{sasl + "KAFKA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH=required", nil, "listener.name.sasl_ssl.ssl.client.auth:required"},
		{
			sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=ROOT/jaas",
			map[string]string{"/jaas": "sasl_ssl.KafkaServer { a.ScramLoginModule required username=a password=\"};\"; };\n// sasl_ssl.KafkaServer {};\nKafkaServer { x };"},
			"Users:map[a:};]",
		},
		{ssl + "KAFKA_SSL_KEYSTORE_FILENAME=k KAFKA_SSL_KEYSTORE_CREDENTIALS=c", map[string]string{"/etc/kafka/secrets/c": "p\r\n"}, "/etc/kafka/secrets/k ssl.keystore.password:p]"},
		{ssl + "KAFKA_CERTIFICATE_PASSWORD=p", map[string]string{"/bitnami/kafka/config/certs/kafka.keystore.jks": ""}, "certs/kafka.keystore.jks ssl.keystore.password:p "},
	} {
		if got := describe(t, c.variables, c.files); !strings.Contains(got, c.want) {
			t.Errorf("%s: want %s in\n%s", c.variables, c.want, got)
		}
	}
}
