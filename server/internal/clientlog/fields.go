package clientlog

import (
	"encoding/base64"
	"reflect"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
)

// walk calls visit for each field of a message, on all levels, and for each element of a list of strings. The path has the
// structs around the field, the innermost last. Fields that are null and lists of bytes are skipped.
func walk(message any, visit func(path []reflect.Value, name string, field reflect.Value)) {
	var enter func(path []reflect.Value, name string, v reflect.Value)
	enter = func(path []reflect.Value, name string, v reflect.Value) {
		switch v = reflect.Indirect(v); v.Kind() {
		case reflect.Invalid:
		case reflect.Struct:
			path = append(path, v)
			for i := range v.NumField() {
				enter(path, v.Type().Field(i).Name, v.Field(i))
			}
		case reflect.Slice:
			if kind := v.Type().Elem().Kind(); kind == reflect.Struct || kind == reflect.String {
				for i := range v.Len() {
					enter(path, name, v.Index(i))
				}
			}
		default:
			visit(path, name, v)
		}
	}
	enter(nil, "", reflect.ValueOf(message))
}

// nameIn returns the name in a field, which is a string or the id of a topic. It returns "" for other fields.
func nameIn(m *election.Image, field reflect.Value) string {
	switch field = reflect.Indirect(field); field.Kind() {
	case reflect.String:
		return field.String()
	case reflect.Array:
		id, _ := field.Interface().([16]byte)
		return topicName(m, "", id)
	default:
		return ""
	}
}

// topicName returns the name of a topic that a message has by its name or by its id. An unknown id stands for itself.
func topicName(m *election.Image, name string, id log.TopicID) string {
	if name != "" || id == (log.TopicID{}) {
		return name
	}
	if t := m.Topics.ByID(id); t != nil {
		return t.Name
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}
