package control

import (
	"errors"
	"regexp"
	"strings"

	"github.com/spf13/pflag"
)

// InvalidFlag returns an error that names a flag and its value, and says what to write instead.
func InvalidFlag(invalid *pflag.InvalidValueError) error {
	return badRequest("--%s %q: %w", invalid.GetFlag().Name, invalid.GetValue(), whyInvalid(invalid))
}

// whyInvalid explains the value of a flag by the flag's type, because each release of pflag has other words for it.
func whyInvalid(invalid *pflag.InvalidValueError) error {
	if hint, is := errors.AsType[amountError](invalid); is {
		return hint
	}
	switch strings.TrimSuffix(invalid.GetFlag().Value.Type(), "Slice") {
	case "duration":
		return errors.New("write a time such as 500ms or 2m")
	case "bool":
		return errors.New("write true or false")
	case "int", "int16", "int32", "int64", "uint", "uint64", "float64":
		if regexp.MustCompile(`^-?\d+$`).MatchString(invalid.GetValue()) {
			return errors.New("the number is too large or too small")
		}
		return errors.New("this is not a number")
	default:
		return errors.Unwrap(invalid) // It is from one of our own types.
	}
}
