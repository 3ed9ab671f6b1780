package faults

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// list is a field of requests whose elements can fail one by one, and the field of the
// answer that has an entry with an error code for each of them.
type list struct {
	in, out string // without out, the answer has the entries of the elements in the place of theirs
	scalar  string // the entry's field for an element that is a plain name or number
}

// lists apply to each request that has the one field and whose answer has the other.
var lists = []list{
	{in: "Topics", out: "Topics"},
	{in: "TopicNames", out: "Topics", scalar: "Topic"},
	{in: "Partitions", out: "Partitions", scalar: "Partition"},
	{in: "Groups", out: "Groups", scalar: "Group"},
	{in: "GroupIDs", out: "Groups", scalar: "GroupID"},
	{in: "CoordinatorKeys", out: "Coordinators", scalar: "Key"},
	{in: "Members", out: "Members"},
	{in: "Markers", out: "Markers"},
	{in: "Transactions", out: "Transactions"},
	{in: "TransactionalIDs", out: "TransactionStates", scalar: "TransactionalID"},
	{in: "Resources", out: "Resources"},
	{in: "FeatureUpdates", out: "Results"},
	{in: "Deletions", out: "Results"},
	{in: "Upsertions", out: "Results"},
	{in: "Dirs"},
	{in: "Creations", out: "Results"},
	{in: "Filters", out: "Results"},
	{in: "Entries", out: "Entries"},
}

// meansAll reports whether a request lists no topics because it is about all of them.
func meansAll(q kmsg.Request) bool {
	switch q := q.(type) {
	case *kmsg.MetadataRequest:
		return q.Topics == nil || q.Version == 0 && len(q.Topics) == 0
	case *kmsg.DescribeTopicPartitionsRequest:
		return len(q.Topics) == 0
	case *kmsg.ElectLeadersRequest:
		return q.Topics == nil
	case *kmsg.DescribeLogDirsRequest:
		return q.Topics == nil
	case *kmsg.ListPartitionReassignmentsRequest:
		return q.Topics == nil
	case *kmsg.OffsetFetchRequest:
		return q.Version < 8 && q.Topics == nil
	}
	return false
}

// ShareSessionLimitReached is the code of SHARE_SESSION_LIMIT_REACHED, which kerr lacks.
const ShareSessionLimitReached int16 = 133

// entriesFirst reports whether Kafka puts an error into the entries of an answer even
// though the answer has a code for the whole request (KafkaApis).
func entriesFirst(key, code int16) bool {
	switch kmsg.Key(key) {
	case kmsg.Fetch:
		return code != kerr.FetchSessionIDNotFound.Code && code != kerr.InvalidFetchSessionEpoch.Code && code != kerr.FetchSessionTopicIDError.Code
	case kmsg.ShareFetch, kmsg.ShareAcknowledge:
		return code != kerr.ShareSessionNotFound.Code && code != kerr.InvalidShareSessionEpoch.Code && code != ShareSessionLimitReached &&
			code != kerr.GroupAuthorizationFailed.Code
	case kmsg.Metadata:
		return code != kerr.RebootstrapRequired.Code
	default:
		return false
	}
}

// hasTopLevel reports whether the answer has a code for the whole request in its
// version: only then does the code survive encoding.
func hasTopLevel(q kmsg.Request) bool {
	r := q.ResponseKind()
	code := codeOf(reflect.ValueOf(r).Elem())
	if !code.IsValid() {
		return false
	}
	code.SetInt(1)
	again := q.ResponseKind()
	return again.ReadFrom(r.AppendTo(nil)) == nil && codeOf(reflect.ValueOf(again).Elem()).Int() == 1
}

// codeOf returns the error code of an entry or answer; it is invalid if there is none.
func codeOf(v reflect.Value) reflect.Value {
	if !v.IsValid() {
		return v
	}
	return v.FieldByName("ErrorCode")
}

// walk looks for the parts of one request that a fault selects.
type walk struct {
	fault    *installed
	topics   Topics
	topLevel bool // the error may be that of the whole request
	inAnswer bool // result: only the entries of the answer show what fails
	nowhere  bool // result: something fails that has no entry in the answer
}

// found is what a fault does to one request.
type found struct {
	errs  kmsg.Response // the entries of what fails, or the code of the whole request
	whole bool          // errs has the code of the whole request
	rest  kmsg.Request  // the request without what fails; nil if nothing is left
	mark  *installed    // if not nil, it selects the entries of the answer that fail
}

// needsNoWalk reports whether the fault selects every part of any request, and has no error to put into one. The walk is slow.
func (f *installed) needsNoWalk() bool {
	return !f.fails() && entity{partition: -1}.selectedBy(f) == match
}

// find returns what the fault does to a request, nil if it does not match. With
// effects other than errors only that matters.
func (f *installed) find(q kmsg.Request, topics Topics) *found {
	if f.needsNoWalk() {
		return &found{}
	}
	has, first := hasTopLevel(q), f.fails() && entriesFirst(q.Key(), f.code)
	w := walk{fault: f, topics: topics, topLevel: has && !first}
	errs := q.ResponseKind()
	r := reflect.ValueOf(errs).Elem()
	rest, failed, left := w.fail(reflect.ValueOf(q).Elem(), r, entity{partition: -1}, 0)
	switch {
	case failed == 0 && !w.all(q, r):
		return nil
	case !f.fails():
		return &found{}
	case has && w.wantsWhole(r, failed, first):
		return w.whole(q)
	case failed > 0 && left > 0:
		return &found{errs: errs, rest: rest.Addr().Interface().(kmsg.Request)}
	case failed > 0:
		return &found{errs: errs}
	case f.denies(q, topics):
		return &found{errs: q.ResponseKind(), whole: true}
	case w.inAnswer:
		return &found{rest: q, mark: f}
	case q.Key() == int16(kmsg.DescribeLogDirs): // asks for partitions, and is answered by directory
		return &found{rest: q, mark: &installed{code: f.code}}
	}
	return nil
}

// Refuse returns the answer to a request of which everything fails with the same code
// (AbstractRequest.getErrorResponse). It is nil if the answer has no place for a code.
func Refuse(q kmsg.Request, code int16) kmsg.Response {
	all := &installed{Fault: Fault{Effect: ErrorBeforeWork}, code: code}
	unknown := func(name string, id [16]byte) (string, [16]byte, bool) { return name, id, false }
	if found := all.find(q, unknown); found != nil {
		return found.errs
	}
	return nil
}

// wantsWhole reports whether the error is that of the whole request: the fault says so,
// or selects nothing smaller.
func (w *walk) wantsWhole(r reflect.Value, failed int, entriesFirst bool) bool {
	return w.fault.TopLevel || codeOf(r).Int() != 0 || failed == 0 && !w.inAnswer && !entriesFirst
}

// all checks whether the fault may match a request that lists no topics because it is
// about all of them, and reports whether anything fails that the request does not list.
func (w *walk) all(q kmsg.Request, r reflect.Value) bool {
	if meansAll(q) && w.mayMatch(entity{partition: -1}.with(reflect.ValueOf(q).Elem(), w.topics, false)) {
		l := r.FieldByName("Topics")
		w.inAnswer = l.IsValid() && hasCodes(l.Type())
		w.nowhere = !w.inAnswer
	}
	return w.nowhere || w.inAnswer
}

// whole fails the whole request.
func (w *walk) whole(q kmsg.Request) *found {
	errs := q.ResponseKind()
	r := reflect.ValueOf(errs).Elem()
	blank(r)
	w.mark(r)
	if key := kmsg.Key(q.Key()); key == kmsg.ElectLeaders || key == kmsg.AlterPartitionAssignments {
		w.topLevel = false // these repeat the code in every entry (getErrorResponse)
		w.fail(reflect.ValueOf(q).Elem(), r, entity{partition: -1}, 0)
	}
	return &found{errs: errs, whole: true}
}

// mayMatch reports whether the fault may match existing topics and partitions that the
// answer has and the request does not name.
func (w *walk) mayMatch(at entity) bool {
	f := w.fault
	if at.topic == "" && (f.Topic != "" || f.TopicID != ([16]byte{})) {
		var known bool
		if at.topic, at.topicID, known = w.topics(f.Topic, f.TopicID); !known {
			return false
		}
	}
	if at.partition < 0 && len(f.Partitions) > 0 {
		at.partition = f.Partitions[0]
	}
	return at.selectedBy(f) == match
}

// fail looks for what fails in q, the request or an entry of it, and adds entries with
// the error to r, the same part of the answer; r is invalid if the answer has no such
// part. rest is q without what fails; failed and left count both.
func (w *walk) fail(q, r reflect.Value, at entity, depth int) (rest reflect.Value, failed, left int) {
	at = at.with(q, w.topics, depth > 0)
	v := at.selectedBy(w.fault)
	switch {
	case v == mismatch:
		return q, 0, 1
	case v == match && codeOf(r).IsValid() && (depth > 0 || w.topLevel):
		w.mark(r)
		return q, 1, 0
	}
	rest = reflect.New(q.Type()).Elem()
	rest.Set(q)
	entries := 0
	for _, l := range lists {
		in := q.FieldByName(l.in)
		if in.Kind() != reflect.Slice {
			continue
		}
		out, ok := outOf(q, r, l)
		if !ok {
			continue
		}
		entries += in.Len()
		kept, f, n := w.failList(l, q, in, out, at, depth)
		rest.FieldByName(l.in).Set(kept)
		failed, left = failed+f, left+n
	}
	if entries == 0 {
		left = 1
		switch {
		case v == match:
			w.nowhere = true
		case depth > 0 && hasEntries(r) && w.mayMatch(at):
			w.inAnswer = true
		}
	}
	return rest, failed, left
}

// outOf returns the list of r that answers a list of q. It is invalid if the elements
// have no entries in the answer; ok is false if they cannot fail at all.
func outOf(q, r reflect.Value, l list) (out reflect.Value, ok bool) {
	if !r.IsValid() {
		return r, true
	}
	switch q := q.Addr().Interface().(type) {
	case *kmsg.DescribeLogDirsRequest:
		return reflect.Value{}, true
	case *kmsg.UpdateFeaturesRequest:
		if q.Version >= 2 { // has a code for the whole request only
			return reflect.Value{}, true
		}
	}
	if l.out == "" {
		return r, true
	}
	out = r.FieldByName(l.out)
	return out, out.Kind() == reflect.Slice && out.Type().Elem().Kind() == reflect.Struct
}

// failList is fail for the elements of one list; kept are those that do not fail.
func (w *walk) failList(l list, q, in, out reflect.Value, at entity, depth int) (kept reflect.Value, failed, left int) {
	kept = in
	for i := range in.Len() {
		var entry reflect.Value
		if l.out == "" {
			entry = out
		} else if out.IsValid() {
			entry = reflect.New(out.Type().Elem()).Elem()
			blank(entry)
		}
		element, f, n := w.failElement(l, q, in.Index(i), entry, at, depth)
		if f > 0 && failed == 0 { // from now on a copy: the request must not change
			kept = reflect.MakeSlice(in.Type(), i, in.Len())
			reflect.Copy(kept, in)
		}
		failed, left = failed+f, left+n
		if failed > 0 && n > 0 {
			kept = reflect.Append(kept, element)
		}
		if f > 0 && out.IsValid() && l.out != "" {
			out.Set(reflect.Append(out, entry))
		}
	}
	return kept, failed, left
}

func (w *walk) failElement(l list, q, element, entry reflect.Value, at entity, depth int) (rest reflect.Value, failed, left int) {
	if element.Kind() == reflect.Struct {
		copyNames(entry, element)
		return w.fail(element, entry, at, depth+1)
	}
	if entry.IsValid() {
		setText(entry.FieldByName(l.scalar), element)
	}
	if at.withScalar(l, q, element, w.topics).selectedBy(w.fault) != match {
		return element, 0, 1
	}
	if !codeOf(entry).IsValid() {
		w.nowhere = true
		return element, 0, 1
	}
	w.mark(entry)
	return element, 1, 0
}

// mark sets the error of an entry.
func (w *walk) mark(r reflect.Value) { codeOf(r).SetInt(int64(w.fault.code)) }

// hasEntries reports whether an entry of an answer has entries with error codes that
// the request does not name, such as the partitions of Metadata.
func hasEntries(r reflect.Value) bool {
	if !r.IsValid() {
		return false
	}
	for i := range r.NumField() {
		if hasCodes(r.Type().Field(i).Type) {
			return true
		}
	}
	return false
}

// hasCodes reports whether a type is a list whose entries have error codes, in lists of
// their own too.
func hasCodes(t reflect.Type) bool {
	if t.Kind() != reflect.Slice || t.Elem().Kind() != reflect.Struct {
		return false
	}
	for i := range t.Elem().NumField() {
		if f := t.Elem().Field(i); f.Name == "ErrorCode" || hasCodes(f.Type) {
			return true
		}
	}
	return false
}

// names are the fields that identify an entry.
var names = []string{
	"Topic", "TopicID", "Partition", "Group", "GroupID", "TransactionalID", "ProducerID", "Key",
	"MemberID", "InstanceID", "ResourceType", "ResourceName", "Feature", "Dir",
}

// copyNames makes an entry of the answer, if it is valid, name what another entry names.
func copyNames(entry, from reflect.Value) {
	if !entry.IsValid() {
		return
	}
	for _, name := range names {
		setText(entry.FieldByName(name), from.FieldByName(name))
	}
	setText(entry.FieldByName("User"), from.FieldByName("Name"))
}

// setText sets a field, converting between strings and pointers to strings.
func setText(to, from reflect.Value) {
	switch {
	case !to.IsValid() || !from.IsValid(): // one of the entries lacks the field
	case from.Type().AssignableTo(to.Type()):
		to.Set(from)
	case to.Kind() == reflect.Pointer && from.Kind() == reflect.String:
		to.Set(reflect.ValueOf(new(from.String())))
	case from.Kind() == reflect.Pointer && to.Kind() == reflect.String && !from.IsNil():
		to.SetString(from.Elem().String())
	}
}

// blank gives the fields of an entry the values that Kafka sends beside an error.
func blank(r reflect.Value) {
	if d, ok := r.Addr().Interface().(interface{ Default() }); ok {
		d.Default()
	}
	for _, name := range []string{ // -1, for which kmsg has no default
		"BaseOffset", "HighWatermark", "LowWatermark", "Offset", "StartOffset", "ProducerID", "ProducerEpoch",
		"NodeID", "Port", "Generation", "LeaderID",
	} {
		if f := r.FieldByName(name); f.CanInt() && f.Int() == 0 {
			f.SetInt(-1)
		}
	}
	for _, name := range []string{"RecordBatches", "Records", "AbortedTransactions", "Configs", "Status"} { // not null
		if f := r.FieldByName(name); f.Kind() == reflect.Slice {
			f.Set(reflect.MakeSlice(f.Type(), 0, 0))
		}
	}
}
