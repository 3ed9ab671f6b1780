//go:build !otherunix

package datadir

import (
	"errors"
	"net/url"
	"os"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// Unnamed holds the temporary files of a cluster. They have no name in any directory, so they
// disappear with the process, also when it is killed. They are opened through /proc.
type Unnamed struct {
	label string // shows in /proc whose files these are
	dir   string // "" if the files are in memory

	mu    sync.Mutex // guards files
	files map[string]*os.File
}

// NewUnnamed chooses the first temporary directory that is on a disk and usable. Without one, the
// files are in memory. It returns nil if the system has no /proc.
func NewUnnamed(clusterID string) *Unnamed {
	u := &Unnamed{label: temporaryPrefix + url.PathEscape(clusterID), files: map[string]*os.File{}}
	for _, dir := range diskDirs() {
		u.dir = dir
		if u.probe() == nil {
			return u
		}
	}
	u.dir = ""
	if u.probe() != nil {
		return nil
	}
	return u
}

// diskDirs returns the temporary directories that are not in memory, the preferred one first.
func diskDirs() (dirs []string) {
	for _, dir := range []string{os.TempDir(), "/var/tmp"} {
		var fs unix.Statfs_t
		if unix.Statfs(dir, &fs) == nil && fs.Type != unix.TMPFS_MAGIC {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func procPath(f *os.File) string { return "/proc/self/fd/" + strconv.Itoa(int(f.Fd())) }

func createInMemory(label string) (*os.File, error) {
	fd, err := unix.MemfdCreate(label, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), label), nil
}

// probe finds directories that are full or read-only, and file systems that cannot open a removed
// file or map it, such as some that are shared with a virtual machine.
func (u *Unnamed) probe() error {
	f, err := u.create("probe")
	if err != nil {
		return err
	}
	defer f.Close()
	return boltfile.Touch(procPath(f))
}

// create returns a new bbolt file.
func (u *Unnamed) create(name string) (f *os.File, err error) {
	if u.dir == "" {
		f, err = createInMemory(u.label + "-" + name)
	} else {
		f, err = os.CreateTemp(u.dir, u.label+"-*-"+name)
	}
	if err != nil {
		return nil, err
	}
	if u.dir != "" {
		_ = os.Remove(f.Name()) // or it stays behind, and works all the same
	}
	if _, err := f.Write(boltfile.Empty()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// InMemory reports whether no directory on a disk was usable.
func (u *Unnamed) InMemory() bool { return u.dir == "" }

// Dir returns the directory on whose disk the files are, or "" if they are in memory.
func (u *Unnamed) Dir() string { return u.dir }

// Path returns a path by which a file can be opened. The first call creates the file.
func (u *Unnamed) Path(name string) (string, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.files[name] == nil {
		f, err := u.create(name)
		if err != nil {
			return "", err
		}
		u.files[name] = f
	}
	return procPath(u.files[name]), nil
}

// Close removes the files. No node may use them any more.
func (u *Unnamed) Close() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	var errs []error
	for _, f := range u.files {
		errs = append(errs, f.Close())
	}
	clear(u.files)
	return errors.Join(errs...)
}
