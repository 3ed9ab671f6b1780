package boltfile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"io"
	"math"

	bolt "go.etcd.io/bbolt"
)

// The layout of bbolt's pages (its format 2).
const (
	// A page begins with its id (8 bytes), kind (2), number of elements (2) and further pages (4).
	headerBytes  = 16
	elementBytes = 16
	bucketBytes  = 16 // root page and sequence; without a root page, a leaf follows

	kindBranch   = 0x01
	kindLeaf     = 0x02
	kindFreelist = 0x10

	firstDataPage = 2 // the pages before it describe the last two commits

	metaRootAt     = 32
	metaFreelistAt = 48
	metaChecksumAt = 72
)

var native = binary.NativeEndian

// CheckPages checks that the pages of a file form a tree. bbolt trusts them, even in Tx.Check:
// one flipped bit can make it loop forever, overwrite a page in use, or silently go back a
// commit. The file must have at least tx.Size bytes.
func CheckPages(tx *bolt.Tx, file io.ReaderAt) error {
	size := int64(tx.DB().Info().PageSize)
	var metas [2][]byte
	for i := range metas {
		var intact bool
		if metas[i], intact = readMeta(file, int64(i)*size); !intact {
			return fmt.Errorf("%w: page %d has a wrong checksum", ErrDamaged, i)
		}
	}
	meta := metas[tx.ID()%2]
	w := walk{file: file, size: size, used: make([]bool, tx.Size()/size)}
	if !w.tree(w.read(native.Uint64(meta[metaRootAt:])), nil, nil) || !w.freelist(native.Uint64(meta[metaFreelistAt:])) {
		return fmt.Errorf("%w: its pages do not fit together", ErrDamaged)
	}
	return nil
}

// CheckFreelist checks only the list of free pages. If that is damaged, bolt.Open panics and leaves the file mapped, so
// that Windows cannot replace it.
func CheckFreelist(tx *bolt.Tx, file io.ReaderAt) error {
	size := int64(tx.DB().Info().PageSize)
	meta, intact := readMeta(file, int64(tx.ID()%2)*size)
	w := walk{file: file, size: size, used: make([]bool, tx.Size()/size)}
	if !intact || !w.freelist(native.Uint64(meta[metaFreelistAt:])) {
		return fmt.Errorf("%w: its list of free pages cannot be read", ErrDamaged)
	}
	return nil
}

// readMeta returns the beginning of one of the first two pages, each of which describes a commit.
func readMeta(file io.ReaderAt, at int64) (meta []byte, intact bool) {
	meta = make([]byte, metaChecksumAt+8)
	_, err := file.ReadAt(meta, at)
	sum := fnv.New64a()
	_, _ = sum.Write(meta[headerBytes:metaChecksumAt]) // never fails
	return meta, err == nil && sum.Sum64() == native.Uint64(meta[metaChecksumAt:])
}

// walk visits each page once. Its methods report whether the pages are intact.
type walk struct {
	file io.ReaderAt
	size int64 // of a page
	used []bool
}

// use marks a page, which must exist and be unused.
func (w *walk) use(id uint64) bool {
	if id < firstDataPage || id >= uint64(len(w.used)) || w.used[id] {
		return false
	}
	w.used[id] = true
	return true
}

// read returns a page with its further pages, or nil.
func (w *walk) read(id uint64) []byte {
	header := make([]byte, headerBytes)
	if _, err := w.file.ReadAt(header, int64(id)*w.size); err != nil || native.Uint64(header) != id {
		return nil
	}
	pages := uint64(native.Uint32(header[12:])) + 1
	for i := range pages {
		if !w.use(id + i) {
			return nil
		}
	}
	page := make([]byte, int64(pages)*w.size)
	if _, err := w.file.ReadAt(page, int64(id)*w.size); err != nil {
		return nil
	}
	return page
}

// tree checks a page and all below it. Its keys begin with first and are less than limit,
// unless these are nil.
func (w *walk) tree(page, first, limit []byte) bool {
	if len(page) < headerBytes {
		return false
	}
	kind, count := native.Uint16(page[8:]), int(native.Uint16(page[10:]))
	if (kind != kindLeaf && (kind != kindBranch || count == 0)) || headerBytes+count*elementBytes > len(page) {
		return false
	}
	for i := count - 1; i >= 0; i-- {
		key, ok := w.element(page[headerBytes+i*elementBytes:], kind, limit)
		if !ok || len(key) == 0 || (limit != nil && bytes.Compare(key, limit) >= 0) {
			return false
		}
		limit = key
	}
	return first == nil || bytes.Equal(first, limit)
}

// element checks what the element at the front of e points to, and returns its key.
func (w *walk) element(e []byte, kind uint16, limit []byte) (key []byte, ok bool) {
	field := func(i int) uint64 { return uint64(native.Uint32(e[4*i:])) }
	flags, at, keyBytes, valueBytes := field(0), field(1), field(2), field(3)
	if kind == kindBranch {
		at, keyBytes, valueBytes = field(0), field(1), 0
	}
	if at < elementBytes || at+keyBytes+valueBytes > uint64(len(e)) {
		return nil, false
	}
	key, value := e[at:][:keyBytes], e[at+keyBytes:][:valueBytes]
	switch {
	case kind == kindBranch:
		return key, w.tree(w.read(native.Uint64(e[8:])), key, limit)
	case flags != 1 || len(value) < bucketBytes: // not a bucket
		return key, flags == 0
	case native.Uint64(value) == 0:
		return key, w.tree(value[bucketBytes:], nil, nil)
	default:
		return key, w.tree(w.read(native.Uint64(value)), nil, nil)
	}
}

// freelist checks that no free page is in use.
func (w *walk) freelist(id uint64) bool {
	if id == math.MaxUint64 {
		return true // it was not written
	}
	page := w.read(id)
	if page == nil || native.Uint16(page[8:]) != kindFreelist {
		return false
	}
	count, ids := uint64(native.Uint16(page[10:])), page[headerBytes:]
	if count == math.MaxUint16 {
		count, ids = native.Uint64(ids), ids[8:]
	}
	for ; count > 0 && len(ids) > 0 && w.use(native.Uint64(ids)); count-- {
		ids = ids[8:]
	}
	return count == 0
}
