package audit

import "strings"

// remedy is the text that says what prevents a finding, with the well-known settings that it names.
// The zero value means that nothing has to be done.
type remedy struct {
	text     string
	settings settingSet
}

// settingSet has one bit for each well-known setting.
type settingSet uint8

// The well-known settings, by Kafka's names. Client libraries have their own names for most of them.
var (
	acksAll     = remedy{"acks=all", 1 << 0}
	idempotence = remedy{"enable.idempotence=true", 1 << 1}
	oneInFlight = remedy{"max.in.flight.requests.per.connection=1", 1 << 2}
	longRetries = remedy{"retries, with a delivery.timeout.ms that outlasts the fault", 1 << 3}
	earliest    = remedy{"auto.offset.reset=earliest", 1 << 4}
	flush       = remedy{"a flush before the producer ends", 1 << 5}
)

// Other remedies that several findings have.
var (
	moreRetries   = joinRemedies(" ", phrase("more"), longRetries)
	noResends     = joinRemedies(", ", moreRetries, phrase("instead of sending again after an error"))
	sendAgain     = phrase("a new transaction for the records of one that is aborted")
	existingTopic = phrase("writing to a topic and a partition that exist")
	onePartition  = phrase("one partition in each call of send, chosen by a key or by its number")
)

// phrase returns a remedy that names no well-known setting.
func phrase(text string) remedy { return remedy{text: text} }

// onlyIf returns the remedy if it is needed, and otherwise the zero value.
func (r remedy) onlyIf(needed bool) remedy {
	if !needed {
		return remedy{}
	}
	return r
}

// joinRemedies joins the parts that are not empty.
func joinRemedies(separator string, parts ...remedy) remedy {
	var texts []string
	var settings settingSet
	for _, part := range parts {
		if part != (remedy{}) {
			texts = append(texts, part.text)
			settings |= part.settings
		}
	}
	return remedy{strings.Join(texts, separator), settings}
}

// names reports whether the remedy names a well-known setting.
func (r remedy) names(setting remedy) bool { return r.settings&setting.settings != 0 }

// in adds a client library's own names for the settings to the text.
func (r remedy) in(library string) remedy {
	if libraries[library].lacksIdempotence {
		r.text = strings.Replace(r.text, idempotence.text, "an idempotent producer, which "+library+" does not have, or consumers that drop duplicates", 1)
	}
	var own []string
	for _, setting := range []remedy{acksAll, idempotence, oneInFlight, longRetries, earliest, flush} {
		if r.names(setting) {
			own = append(own, libraries[library].names[setting])
		}
	}
	if names := list("; ", own...); names != "" {
		r.text += " (in " + library + ": " + names + ")"
	}
	return r
}

// setRemedy sets Remedy, with the names that the library of the finding's producer uses.
func (f *Finding) setRemedy(r remedy) {
	if f.Producer != nil {
		r = r.in(f.Producer.Library)
	}
	f.Remedy = r.text
}
