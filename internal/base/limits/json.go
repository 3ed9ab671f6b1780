package limits

import (
	"bytes"
	"errors"
	"io"
	"runtime/debug"
)

// partBytes is how much of a JSON value passes at once, and the size of the parts in which the rest is collected.
const partBytes = 4 << 20

// JSON passes one object or array to a json.Decoder, or fails with [ErrTooLarge].
//
// Behind an [io.LimitReader], the decoder would take several times the limit before it fails, because it doubles its
// buffer. So it gets the rest of a large value only when the end has arrived.
type JSON struct {
	In io.Reader
	// MaxBytes must be above 4 MiB.
	MaxBytes int
	// Turn is nil, or has a capacity of one. Of the readers that share it, one at a time collects a large value.
	Turn chan struct{}

	value jsonValue
	rest  io.Reader // nil until it has been collected
}

// Read implements [io.Reader].
func (j *JSON) Read(p []byte) (n int, err error) {
	if j.value.bytes < partBytes {
		n, err = j.In.Read(p[:min(len(p), partBytes-j.value.bytes)])
		j.value.scan(p[:n])
		return n, err
	}
	if j.rest == nil {
		if j.Turn != nil {
			j.Turn <- struct{}{}
			defer func() { <-j.Turn }()
		}
		if j.rest, err = j.collect(); err != nil {
			debug.FreeOSMemory() // Otherwise the next large value would add to this one.
			return 0, err
		}
	}
	return j.rest.Read(p)
}

// collect reads up to the end of the value, or of the input.
func (j *JSON) collect() (io.Reader, error) {
	var parts []io.Reader
	buffer := make([]byte, partBytes)
	for !j.value.hasEnded {
		n, err := j.In.Read(buffer)
		j.value.scan(buffer[:n])
		if j.value.bytes > j.MaxBytes {
			return nil, TooLarge("the JSON", j.MaxBytes)
		}
		parts = append(parts, bytes.NewReader(bytes.Clone(buffer[:n])))
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
	}
	return io.MultiReader(parts...), nil
}

// jsonValue finds the end of an object or an array. It leaves the syntax to the decoder.
type jsonValue struct {
	bytes, depth                  int
	inString, isEscaped, hasEnded bool
}

func (v *jsonValue) scan(text []byte) {
	for _, c := range text {
		switch {
		case v.hasEnded:
			return
		case v.isEscaped:
			v.isEscaped = false
		case c == '"':
			v.inString = !v.inString
		case v.inString:
			v.isEscaped = c == '\\'
		case c == '{', c == '[':
			v.depth++
		case c == '}', c == ']':
			v.depth--
			v.hasEnded = v.depth == 0
		}
		v.bytes++
	}
}
