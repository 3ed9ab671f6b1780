package boltfile

import (
	"hash/fnv"
	"os"
)

// Empty returns the content of a new file. bbolt waits for the disk if it writes that itself, even with NoSync.
func Empty() []byte {
	const (
		kindMeta       = 0x04
		magic, format  = 0xED0CDAED, 2
		freelist, root = firstDataPage, firstDataPage + 1
		metaPagesAt    = 56
		metaCommitAt   = 64
	)
	size := os.Getpagesize()
	kinds := []uint16{kindMeta, kindMeta, freelist: kindFreelist, root: kindLeaf}
	file := make([]byte, len(kinds)*size)
	for id, kind := range kinds {
		page := file[id*size:]
		native.PutUint64(page, uint64(id))
		native.PutUint16(page[8:], kind)
		if kind != kindMeta {
			continue
		}
		native.PutUint32(page[headerBytes:], magic)
		native.PutUint32(page[headerBytes+4:], format)
		native.PutUint32(page[headerBytes+8:], uint32(size))
		native.PutUint64(page[metaRootAt:], root)
		native.PutUint64(page[metaFreelistAt:], freelist)
		native.PutUint64(page[metaPagesAt:], uint64(len(kinds)))
		native.PutUint64(page[metaCommitAt:], uint64(id))
		sum := fnv.New64a()
		_, _ = sum.Write(page[headerBytes:metaChecksumAt]) // never fails
		native.PutUint64(page[metaChecksumAt:], sum.Sum64())
	}
	return file
}

// IsEmpty reports whether a file has the size of [Empty]. The first commit makes it larger.
func IsEmpty(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() == int64(firstDataPage+2)*int64(os.Getpagesize())
}
