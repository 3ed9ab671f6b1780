package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/paths"
)

// compression is the level that archive/zip uses. Higher ones take longer, and save next to nothing.
const compression = 5

// file is a file in a package.
type file struct {
	name    string
	content []byte
	mode    fs.FileMode
}

// read reads files. It takes pairs: the path of a file and its name in the package, or a pattern and a folder/.
func read(pairs ...string) ([]file, error) {
	var files []file
	for i := 0; i < len(pairs); i += 2 {
		found := paths.Matching(filepath.Dir(pairs[i]), filepath.Base(pairs[i]))
		if len(found) == 0 {
			return nil, fmt.Errorf("%s: %w", pairs[i], fs.ErrNotExist)
		}
		for _, path := range found {
			content, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			name := pairs[i+1]
			if strings.HasSuffix(name, "/") {
				name += filepath.Base(path)
			}
			files = append(files, file{name, content, 0o644})
		}
	}
	return files, nil
}

// setVersion replaces the version in a file.
func (f *file) setVersion(version string) {
	f.content = bytes.Replace(f.content, []byte(unreleased), []byte(version), 1)
}

// executable reads minikafka for a platform.
func (b builder) executable(p platform, dir string) (file, error) {
	content, err := os.ReadFile(b.binary(p))
	return file{dir + "/" + p.command(), content, 0o755}, err
}

// write writes a package: a tar archive if its name ends like that of one, or else a zip archive. All files have the
// same time, so that the same sources give the same packages.
func (b builder) write(name string, files []file) error {
	modified := time.Date(1985, time.October, 26, 0, 0, 0, 0, time.UTC)
	pack := packZip
	if strings.HasSuffix(name, "gz") {
		pack = packTar
	}
	var packed bytes.Buffer
	if err := pack(&packed, files, modified); err != nil {
		return err
	}
	return os.WriteFile(b.announce(name), packed.Bytes(), 0o644)
}

// announce prints and returns the path of a package.
func (b builder) announce(name string) string {
	path := filepath.Join(b.dist, name)
	_, _ = fmt.Fprintln(os.Stdout, path)
	return path
}

func packZip(packed *bytes.Buffer, files []file, modified time.Time) error {
	archive := zip.NewWriter(packed)
	for _, f := range files {
		if err := addToZip(archive, f, modified); err != nil {
			return err
		}
	}
	return archive.Close()
}

// addToZip compresses a file first, so that its header has its sizes. Otherwise they would follow in a data descriptor,
// which PyPI refuses.
func addToZip(archive *zip.Writer, f file, modified time.Time) error {
	var compressed bytes.Buffer
	deflate, _ := flate.NewWriter(&compressed, compression) // the level is valid
	_, err := deflate.Write(f.content)
	if err := errors.Join(err, deflate.Close()); err != nil {
		return err
	}
	const withDeflate = 20 // version 2.0 of the format
	header := &zip.FileHeader{
		Name: f.name, Method: zip.Deflate, CreatorVersion: withDeflate, ReaderVersion: withDeflate, CRC32: crc32.ChecksumIEEE(f.content),
		CompressedSize64: uint64(compressed.Len()), UncompressedSize64: uint64(len(f.content)),
	}
	header.SetModTime(modified) //nolint:staticcheck // CreateRaw ignores the field Modified.
	header.SetMode(f.mode)
	entry, err := archive.CreateRaw(header)
	if err != nil {
		return err
	}
	_, err = compressed.WriteTo(entry)
	return err
}

func packTar(packed *bytes.Buffer, files []file, modified time.Time) error {
	compressed, _ := gzip.NewWriterLevel(packed, compression) // the level is valid
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Size: int64(len(f.content)), Mode: int64(f.mode), ModTime: modified}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(f.content); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}
