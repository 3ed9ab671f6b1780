// Package console serves a web page that shows a cluster, and breaks it.
//
// The page asks for everything that it shows, and asks again when it has drawn the answer. So nothing
// queues up for a slow browser, and the console does no work while no page is open.
package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

//go:embed page/*.html page/*.css page/*.js page/*.svg
var page embed.FS

// contentTypes do not come from package mime, which on Windows may call scripts plain text.
var contentTypes = map[string]string{".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}

// policy allows the page's own files, and forbids its scripts to turn strings into markup.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

const maxRequestBytes = 8 << 20

// Server is the web server of a console.
type Server struct {
	// URL is the page's address, with the token.
	URL string
	// Exposed reports whether other machines can connect.
	Exposed bool

	host, token string
	listener    net.Listener
	http        http.Server
}

// Listen reserves an address: host:port, or a port of the loopback interface.
func Listen(address string) (*Server, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		port = address
	}
	s := &Server{host: cmp.Or(host, "127.0.0.1"), token: rand.Text()}
	if s.listener, err = net.Listen("tcp", net.JoinHostPort(s.host, port)); err != nil {
		return nil, err
	}
	at := s.listener.Addr().(*net.TCPAddr)
	if at.IP.IsUnspecified() {
		s.host = "localhost"
	}
	s.URL, s.Exposed = "http://"+net.JoinHostPort(s.host, fmt.Sprint(at.Port))+"/"+s.token+"/", !at.IP.IsLoopback()
	return s, nil
}

// tokenFile keeps the token in a data directory.
const tokenFile = "console-token"

var wellFormed = regexp.MustCompile(`^[A-Z2-7]{26,}$`) // as rand.Text writes it

// KeepToken takes the token of the last start over a data directory, or else stores its own. Call it before Serve.
func (s *Server) KeepToken(dir string) error {
	file := filepath.Join(dir, tokenFile)
	stored, err := limits.ReadSmallFile(file)
	if wellFormed.Match(stored) {
		s.URL = strings.Replace(s.URL, s.token, string(stored), 1)
		s.token = string(stored)
		return nil
	}
	if len(stored) > 0 || err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s has no token that can be read, and may be a file of yours: move it away", file)
	}
	_ = os.Remove(file) // a new file is for its owner alone
	return os.WriteFile(file, []byte(s.token), 0o600)
}

// Serve shows a cluster in the background, until Close. The executor is that of the control socket.
// Copied tests get their setup from the options with which the cluster was started.
func (s *Server) Serve(c cluster.Cluster, e *control.Executor, o cluster.Options) {
	v := views{c, engine.Of(c), e, setupOf(o), rand.Text(), new(atomic.Pointer[[]audit.Total]), new(sync.Map)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{token}/{$}", serveFile)
	mux.HandleFunc("GET /{token}/{file}", serveFile)
	for name, handler := range map[string]http.Handler{
		"about": answer(v.about), "status": answer(v.status), "picture": answer(v.picture), "records": answer(v.records),
		"configs": answer(v.configs), "sizes": answer(v.sizes), "audit": answer(v.audit), "do": answer(v.do), "outcome": answer(v.outcome),
		"search": answer(v.search), "value": answer(v.value), "recheck": answer(v.recheck), "partition": answer(v.partition),
		"groups": answer(v.groups), "producers": answer(v.producers), "stopped": answer(v.stopped), "rehearse": answer(v.rehearse),
	} {
		mux.Handle("POST /{token}/api/"+name, handler)
	}
	s.http.Handler, s.http.ReadTimeout = s.guard(mux), time.Minute
	go func() { _ = s.http.Serve(s.listener) }() // it returns at Close
}

// Close frees the address, and hangs up on all browsers.
func (s *Server) Close() {
	_ = s.http.Close()
	_ = s.listener.Close() // if Serve was not called
}

// guard refuses requests of other sites, and those without the token.
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "same-origin")
		w.Header().Set("Cache-Control", "no-store")
		token, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch origin := r.Header.Get("Origin"); {
		case !s.isOwn(r.Host):
			http.Error(w, "unknown host: open the URL that minikafka has printed", http.StatusForbidden)
		case origin != "" && origin != "http://"+r.Host:
			http.Error(w, "other sites may not use the console", http.StatusForbidden)
		case subtle.ConstantTimeCompare([]byte(token), []byte(s.token)) != 1:
			http.Error(w, "the token is missing or old: open the URL that minikafka has printed", http.StatusForbidden)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// isOwn refuses names that another site may have pointed at this machine. The port may be a forwarded one.
func (s *Server) isOwn(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return strings.EqualFold(host, s.host) || host == "localhost" || ip.IsLoopback() || ip != nil && s.Exposed
}

func serveFile(w http.ResponseWriter, r *http.Request) {
	name := cmp.Or(r.PathValue("file"), "index.html")
	w.Header().Set("Content-Type", contentTypes[path.Ext(name)]+"; charset=utf-8")
	http.ServeFileFS(w, r, page, "page/"+name)
}

// answer serves a function with JSON. Errors are plain text.
func answer[Query, Result any](f func(context.Context, Query) (Result, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var q Query
		var result Result
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBytes)).Decode(&q)
		if errors.As(err, new(*http.MaxBytesError)) {
			err = fmt.Errorf("the console takes at most %d MiB in one request: write larger records with minikafka produce", maxRequestBytes>>20)
		}
		if err == nil {
			result, err = f(r.Context(), q)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		encoded, err := json.Marshal(result)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(encoded) // the browser may be gone
	}
}
