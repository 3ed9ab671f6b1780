package log

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// These functions tell the author of an encoder what is wrong with a batch. They run only after validation has refused it.

// explainedBytes is how much of a compressed batch is read again to find its mistake.
const explainedBytes = 1 << 20

// explainLength continues the error for a records field without a complete batch. It returns "" if the field is too short for a length.
func explainLength(records []byte) string {
	if len(records) < batchOverhead {
		return ""
	}
	return fmt.Sprintf(": the length of the batch is %d, but only %d bytes follow that field",
		binary.BigEndian.Uint32(records[batchLengthAt:]), len(records)-batchOverhead)
}

// explainCRC says which checksum a batch should have.
func (b *Batch) explainCRC() string {
	if len(b.Raw) < batchRecordsAt {
		return fmt.Sprintf("The batch has %d bytes, but its header alone needs %d.", len(b.Raw), batchRecordsAt)
	}
	text := fmt.Sprintf("The expected crc is %d: the CRC-32C (Castagnoli) of the bytes from the attributes to the end of the batch.", checksum(b.Raw))
	if b.CRC == crc32.ChecksumIEEE(b.Raw[batchAttributesAt:]) {
		text += " The stored one is their CRC-32 (IEEE)."
	}
	return text
}

// explainCompressed is explainRecord for the record with some index in a compressed batch. A wrong length shows there
// only in a later record, so it looks at the earlier ones too.
func (b *Batch) explainCompressed(index int32, err error) error {
	if !errors.Is(err, errRecord) {
		return err
	}
	r, openErr := payloadReader(b.Codec(), b.Raw[batchRecordsAt:], true)
	if openErr != nil {
		return err
	}
	defer r.Close()
	payload, readErr := io.ReadAll(io.LimitReader(r, explainedBytes))
	if readErr != nil || len(payload) == explainedBytes {
		return err
	}
	for i := range index {
		rest, wrong := b.nextRecord(payload, &Record{}, nil)
		if wrong != nil {
			return fmt.Errorf("it is misread after record %d: %w", i, explainRecord(payload, wrong))
		}
		payload = rest
	}
	return explainRecord(payload, err)
}

// explainRecord returns an error that names the wrong part of the record at the front of a payload, or else err.
func explainRecord(payload []byte, err error) error {
	if len(payload) == 0 {
		return fmt.Errorf("%w: the batch ends before this record, so its count is too high", errRecord)
	}
	d := decoder{b: payload}
	length := int(d.length())
	switch {
	case d.failed:
		return fmt.Errorf("%w: its length is no varint", errRecord)
	case length <= 0:
		return fmt.Errorf("%w: its length is %d when read as a zigzag varint", errRecord, length)
	case length > d.left():
		return fmt.Errorf("%w: its length is %d, but the batch has only %d more bytes", errRecord, length, d.left())
	}
	parts := recordParts{decoder: decoder{b: payload[d.at : d.at+length], at: 1}} // after the attributes
	parts.check()
	if parts.problem == "" {
		return err
	}
	return fmt.Errorf("%w: its length is %d, but %s", errRecord, length, parts.problem)
}

// recordParts reads the parts of one record, and keeps the first problem.
type recordParts struct {
	decoder
	problem string
}

func (p *recordParts) check() {
	p.number("timestamp delta", binary.MaxVarintLen64)
	p.number("offset delta", binary.MaxVarintLen32)
	p.content("key")
	p.content("value")
	headers := p.number("header count", binary.MaxVarintLen32)
	if headers < 0 {
		p.note("its header count is %d", headers)
	}
	for i := int64(0); i < headers && p.problem == ""; i++ {
		if isNull := p.content(fmt.Sprint("key of header ", i)); isNull {
			p.note("the key of header %d is null", i)
		}
		p.content(fmt.Sprint("value of header ", i))
	}
	if p.left() > 0 {
		p.note("its headers end %d bytes earlier", p.left())
	}
}

func (p *recordParts) number(name string, mostBytes int) int64 {
	n := p.varint(mostBytes)
	if p.failed {
		p.note("it has no complete varint for the %s", name)
	}
	return n
}

// content reads bytes that follow their length.
func (p *recordParts) content(name string) (isNull bool) {
	n := int(p.number("length of the "+name, binary.MaxVarintLen32))
	if n > p.left() {
		p.note("the length of the %s is %d, and only %d bytes are left for it", name, n, p.left())
	}
	p.at += max(0, min(n, p.left()))
	return n < 0
}

func (p *recordParts) note(format string, args ...any) {
	if p.problem == "" {
		p.problem = fmt.Sprintf(format, args...)
	}
}
