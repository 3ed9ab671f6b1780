package log

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// recordInfo is what validation needs to know of a record.
type recordInfo struct {
	timestampDelta       int64
	offsetDelta          int32
	keyBytes, valueBytes int32 // -1: null
}

// recordStream reads records from a compressed batch without keeping them in memory
// (StreamRecordIterator).
type recordStream struct {
	r     *bufio.Reader
	limit int64 // largest record
	err   error // after which everything read is zero
}

func newRecordStream(r io.Reader, limit int64) *recordStream {
	if limit <= 0 {
		limit = maxRecordsBytes
	}
	return &recordStream{r: bufio.NewReader(io.LimitReader(r, maxRecordsBytes)), limit: limit}
}

// next reads a record and skips keys and values (DefaultRecord.readPartiallyFrom).
// Like Kafka, it does not check that the record has the length that it claims.
func (s *recordStream) next() (i recordInfo, err error) {
	if size := s.length(); int64(size) > s.limit {
		return i, fmt.Errorf("%w: record of %d bytes", errTooMuch, size)
	}
	s.discard(1) // attributes
	i.timestampDelta, i.offsetDelta = s.varint(binary.MaxVarintLen64), s.length()
	i.keyBytes, i.valueBytes = s.skip(), s.skip()
	headers := s.length()
	if headers < 0 {
		return i, fmt.Errorf("%w: %d headers", errRecord, headers)
	}
	for ; headers > 0 && s.err == nil; headers-- {
		if s.skip() < 0 {
			return i, fmt.Errorf("%w: header without a key", errRecord)
		}
		s.skip()
	}
	return i, s.err
}

// end checks that nothing follows the last record.
func (s *recordStream) end() error {
	_, err := s.r.ReadByte()
	if err == nil {
		return fmt.Errorf("%w: records still remaining", errRecord)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// skip passes over bytes that follow their length, and returns the length.
func (s *recordStream) skip() int32 {
	n := s.length()
	s.discard(int(max(n, 0)))
	return n
}

func (s *recordStream) length() int32 { return int32(s.varint(binary.MaxVarintLen32)) }

func (s *recordStream) varint(most int) int64 {
	b, err := s.r.Peek(most)
	v, n := varint(b, most)
	if n == 0 {
		s.fail(cmp.Or(err, errRecord))
		return 0
	}
	s.discard(n)
	return v
}

func (s *recordStream) discard(n int) {
	if _, err := s.r.Discard(n); err != nil {
		s.fail(err)
	}
}

// fail keeps the first error. A plain EOF means that a record is cut short; a wrapped
// one comes from a damaged stream.
func (s *recordStream) fail(err error) {
	if err == io.EOF { //nolint:errorlint // See above.
		err = fmt.Errorf("%w: premature end", errRecord)
	}
	s.err = cmp.Or(s.err, err)
}
