package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/storage/datadir"
)

// maxSocketPath is the longest path of a Unix socket that works on every system.
const maxSocketPath = 103

// Socket is the socket of a running cluster.
type Socket struct {
	listener *net.UnixListener
	Path     string
	links    []string // lead to it, from the user's directory or the data directory
	// inUserDir is set if commands find the socket without a link.
	inUserDir bool

	do      func(Request) Response // read it after ready
	ready   chan struct{}          // closed by Serve
	closed  chan struct{}
	once    sync.Once
	serving sync.WaitGroup
	memory  memory
}

// Listen listens on the socket given by flag or environment, or else in the data directory, or else in the user's
// directory. Requests wait until [Socket.Serve] is called.
func Listen(env Environment, path, dataDir string) (*Socket, error) {
	c := &Socket{ready: make(chan struct{}), closed: make(chan struct{}), memory: newMemory(sharedBytes, limits.RequestBytes)}
	path = cmp.Or(path, env(SocketEnv))
	if dataDir != "" {
		_ = os.MkdirAll(dataDir, 0o755) // The socket may be in it. If this fails, the cluster reports why.
	}
	var err error
	switch {
	case path != "":
		if err := c.listen(path); err != nil {
			return nil, fmt.Errorf("--control %s: %w", path, err)
		}
	case dataDir != "":
		err = c.listenInDataDir(env, dataDir)
	default:
		err = c.listenInUserDir(env)
	}
	if err != nil {
		return nil, err
	}
	// The link lets commands find the cluster without --control. The cluster also runs without it.
	if name, err := nameInUserDir(env); err == nil && !c.inUserDir {
		c.addLink(link(c.Path, name))
	}
	c.serving.Go(c.accept)
	return c, nil
}

func (c *Socket) listen(path string) (err error) {
	c.Path, err = filepath.Abs(path)
	if err != nil {
		return err
	}
	c.listener, err = listenUnix(c.Path)
	return err
}

// nameInUserDir returns a new path for a socket or a link in the user's directory.
func nameInUserDir(env Environment) (string, error) {
	dir, err := userDir(env)
	if err != nil {
		return "", err
	}
	return filepath.Abs(filepath.Join(dir, fmt.Sprintf("%d-%04x.sock", os.Getpid(), rand.N(1<<16))))
}

func (c *Socket) listenInUserDir(env Environment) error {
	name, err := nameInUserDir(env)
	if err == nil {
		err = c.listen(name)
	}
	if err != nil {
		return fmt.Errorf("cannot create the control socket: %w: choose another place with --control", err)
	}
	c.inUserDir = true
	return nil
}

// listenInDataDir listens on control.sock in a data directory. Where that fails, as on a file system without sockets,
// it listens in the user's directory, and control.sock is a file with that path. If the directory cannot be used at
// all, the cluster reports why.
func (c *Socket) listenInDataDir(env Environment, dataDir string) error {
	path := filepath.Join(dataDir, "control.sock")
	if alive(followFile(path)) {
		return datadir.InUse(dataDir)
	}
	removeLeftover(path)
	if c.listen(path) == nil {
		return nil
	}
	if err := c.listenInUserDir(env); err != nil {
		return err
	}
	removeLeftover(path)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		c.addLink(linkWithFile(c.Path, path))
	}
	return nil
}

// removeLeftover removes the file that a killed cluster has left in place of a socket, or the empty one that a failed
// bind leaves on exFAT.
func removeLeftover(path string) {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	if info.Size() == 0 || followFile(path) != path {
		_ = os.Remove(path)
	}
}

func (c *Socket) addLink(name string) {
	if name != "" {
		c.links = append(c.links, name)
	}
}

// link makes a link to a socket, and returns the link's path, or "". Windows allows symbolic links only to some users, so
// there it is a file with the socket's path.
func link(socket, name string) string {
	if runtime.GOOS == "windows" {
		return linkWithFile(socket, name)
	}
	if os.Symlink(socket, name) != nil {
		return ""
	}
	return name
}

// linkWithFile is link with a file that holds the socket's path.
func linkWithFile(socket, name string) string {
	if os.WriteFile(name, []byte(socket), 0o600) != nil {
		return ""
	}
	return name
}

// followLink returns the socket that a link leads to, or else path.
func followLink(path string) string {
	if target, err := os.Readlink(path); err == nil {
		return target
	}
	return followFile(path)
}

// followFile returns the socket that a file of linkWithFile names, or else path.
func followFile(path string) string {
	const longestPath = 4096
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > longestPath {
		return path
	}
	if target, err := os.ReadFile(path); err == nil && filepath.IsAbs(string(target)) {
		return string(target)
	}
	return path
}

// listenUnix listens on a socket. It replaces the socket of a process that was killed,
// but no other file.
func listenUnix(path string) (*net.UnixListener, error) {
	if info, err := os.Lstat(path); err == nil {
		if info.Mode().IsRegular() || info.IsDir() {
			return nil, errors.New("a file that is not a socket is in the way")
		}
		if alive(path) {
			return nil, errors.New("another cluster is using this socket")
		}
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	l, err := shortened(path, func(path string) (*net.UnixListener, error) {
		return net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false) // it knows only the short path
	if err := os.Chmod(path, 0o600); err != nil {
		_ = l.Close()
		_ = os.Remove(path)
		return nil, err
	}
	return l, nil
}

// Close stops listening and removes the socket.
func (c *Socket) Close() {
	c.once.Do(func() {
		_ = os.Remove(c.Path)
		_ = c.listener.Close()
		for _, name := range c.links {
			_ = os.Remove(name)
		}
		close(c.closed)
	})
}

// shortened opens a socket. If its path is too long for that, it goes through a temporary link
// to its directory.
func shortened[T any](path string, open func(path string) (T, error)) (none T, err error) {
	if len(path) <= maxSocketPath {
		return open(path)
	}
	path, err = filepath.Abs(path)
	if err != nil {
		return none, err
	}
	dir, err := os.MkdirTemp("/tmp", "mk") // TMPDIR may be deep too
	if err != nil {
		dir, err = os.MkdirTemp("", "mk")
	}
	if err != nil {
		return none, err
	}
	defer os.RemoveAll(dir)
	short := filepath.Join(dir, "d", filepath.Base(path))
	if len(short) > maxSocketPath || os.Symlink(filepath.Dir(path), filepath.Dir(short)) != nil {
		return none, fmt.Errorf("the path of a Unix socket has at most %d bytes: choose a shorter one with --control", maxSocketPath)
	}
	return open(short)
}

func dial(ctx context.Context, path string) (net.Conn, error) {
	return shortened(path, func(path string) (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, "unix", path) })
}
