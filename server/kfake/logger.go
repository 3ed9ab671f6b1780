package kfake

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"
)

// LogLevel is the importance of a message.
type LogLevel int8

// The levels. Each one includes those before it.
const (
	LogLevelNone LogLevel = iota
	LogLevelError
	LogLevelWarn
	LogLevelInfo
	LogLevelDebug
)

func (l LogLevel) String() string {
	if l < LogLevelNone || l > LogLevelDebug {
		l = LogLevelNone
	}
	return [...]string{"NON", "ERR", "WRN", "INF", "DBG"}[l]
}

// Logger gets what the nodes log.
type Logger interface {
	Logf(LogLevel, string, ...any)
}

// BasicLogger writes a line for each message up to a level.
func BasicLogger(dst io.Writer, level LogLevel) Logger { return basicLogger{dst, level} }

type basicLogger struct {
	dst   io.Writer
	level LogLevel
}

func (b basicLogger) Logf(level LogLevel, format string, args ...any) {
	if level <= b.level {
		_, _ = fmt.Fprintf(b.dst, "%s [%v] %s\n", time.Now().Format("15:04:05.000"), level, fmt.Sprintf(format, args...))
	}
}

// WithLogger sets the logger. By default the cluster only explains on standard error why it
// refuses a request. With a logger, these messages have the level [LogLevelWarn].
func WithLogger(logger Logger) Opt {
	level := slog.LevelDebug
	if basic, is := logger.(basicLogger); is && basic.level < LogLevelDebug {
		level = slog.LevelInfo // The brokers need not describe each request.
	}
	handler := slog.NewTextHandler(logLines{logger}, &slog.HandlerOptions{Level: level})
	return func(c *config) {
		c.Logger = slog.New(handler)
		c.Refusals = c.Logger
	}
}

// logLines passes the lines of slog's text handler to a Logger.
type logLines struct{ Logger }

var levels = map[string]LogLevel{"ERROR": LogLevelError, "WARN": LogLevelWarn, "INFO": LogLevelInfo, "DEBUG": LogLevelDebug}

func (l logLines) Write(line []byte) (int, error) {
	_, rest, _ := strings.Cut(strings.TrimSpace(string(line)), "level=")
	level, message, _ := strings.Cut(rest, " msg=")
	l.Logf(levels[level], "%s", message)
	return len(line), nil
}
