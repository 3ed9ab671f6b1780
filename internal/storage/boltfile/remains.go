package boltfile

import (
	"io"
	"os"
)

const (
	metaPageSizeAt = 24
	metaCommitAt   = 64
)

// Remains is a bucket of a file that may be damaged. It is read without bbolt, which trusts its pages.
type Remains struct {
	// Sequence is the bucket's checksum, or the number of the last commit.
	Sequence uint64

	file     *io.SectionReader
	pageSize int64
	page     uint64 // the root, or 0
	inline   []byte // the only page of a small bucket
}

// Item is a key with a value or a nested bucket.
type Item struct {
	Key, Value []byte
	Bucket     *Remains
}

// ReadRemains returns the root bucket of the newest commit whose first page is intact. Without one, it is empty.
func ReadRemains(file io.ReaderAt, size int64) Remains {
	root := Remains{file: io.NewSectionReader(file, 0, size), pageSize: int64(os.Getpagesize())}
	newest := uint64(0)
	for i := range int64(2) {
		meta, intact := readMeta(file, i*root.pageSize)
		if intact && native.Uint64(meta[metaCommitAt:]) >= newest {
			newest = native.Uint64(meta[metaCommitAt:])
			root.pageSize = max(headerBytes, int64(native.Uint32(meta[metaPageSizeAt:])))
			root.page = native.Uint64(meta[metaRootAt:])
		}
	}
	return root
}

// Walk calls fn for the items that can be read, and reports whether all could. Items may be wrong all the same.
func (b Remains) Walk(fn func(Item)) (complete bool) {
	if b.page == 0 {
		return b.walk(b.inline, nil, fn)
	}
	seen := map[uint64]bool{}
	return b.walk(b.read(b.page, seen), seen, fn)
}

// Verify is Walk, but reports whether the items match the bucket's checksum.
func (b Remains) Verify(fn func(Item)) (intact bool) {
	total := uint64(0)
	complete := b.Walk(func(item Item) {
		n := addCRC(0, item.Key, item.Value)
		if item.Bucket != nil {
			item.Bucket.Walk(func(nested Item) { n = addNestedCRC(n, nested.Key, nested.Value) })
		}
		total += uint64(n)
		fn(item)
	})
	return complete && total == b.Sequence
}

// read returns a page with its further pages, as far as the file has them. It returns no page twice.
func (b Remains) read(id uint64, seen map[uint64]bool) []byte {
	if id < firstDataPage || id > uint64(b.file.Size()/b.pageSize) || seen == nil || seen[id] {
		return nil
	}
	seen[id] = true
	at, header := int64(id)*b.pageSize, make([]byte, headerBytes)
	if _, err := b.file.ReadAt(header, at); err != nil {
		return nil
	}
	page := make([]byte, min((int64(native.Uint32(header[12:]))+1)*b.pageSize, b.file.Size()-at))
	n, _ := b.file.ReadAt(page, at)
	return page[:n]
}

func (b Remains) walk(page []byte, seen map[uint64]bool, fn func(Item)) (complete bool) {
	if len(page) < headerBytes {
		return false
	}
	kind, count := native.Uint16(page[8:]), int(native.Uint16(page[10:]))
	complete = true
	for i := range count {
		e := page[min(len(page), headerBytes+i*elementBytes):]
		switch {
		case len(e) < elementBytes:
			return false
		case kind&(kindBranch|kindLeaf) == kindBranch:
			complete = b.walk(b.read(native.Uint64(e[8:]), seen), seen, fn) && complete
		default:
			item, ok := b.item(e)
			if ok {
				fn(item)
			}
			complete = complete && ok
		}
	}
	return complete
}

// item reads the element of a leaf at the front of e.
func (b Remains) item(e []byte) (item Item, ok bool) {
	field := func(i int) uint64 { return uint64(native.Uint32(e[4*i:])) }
	flags, at, keyBytes, valueBytes := field(0), field(1), field(2), field(3)
	if keyBytes == 0 || at+keyBytes+valueBytes > uint64(len(e)) {
		return Item{}, false
	}
	key, value := e[at:][:keyBytes], e[at+keyBytes:][:valueBytes]
	if flags&1 == 0 {
		return Item{Key: key, Value: value}, true
	}
	if len(value) < bucketBytes {
		return Item{}, false
	}
	b.page, b.Sequence, b.inline = native.Uint64(value), native.Uint64(value[8:]), value[bucketBytes:]
	return Item{Key: key, Bucket: &b}, true
}
