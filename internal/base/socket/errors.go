package socket

import (
	"errors"
	"slices"
	"syscall"
)

// Is is [errors.Is] for the errors of sockets. It also knows the codes that Windows has for them.
func Is(err error, target syscall.Errno) bool {
	code, ok := errors.AsType[syscall.Errno](err)
	return ok && (code == target || slices.Contains(synonyms[target], code))
}
