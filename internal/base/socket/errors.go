package socket

import (
	"errors"
	"slices"
	"syscall"
)

// Is is [errors.Is] for the errors of sockets. It also knows the codes that Windows has for them.
func Is(err error, target syscall.Errno) bool {
	var code syscall.Errno
	return errors.As(err, &code) && (code == target || slices.Contains(synonyms[target], code))
}
