package config

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/dustin/go-humanize"

	"alsbot/internal/config/secret"
	"alsbot/internal/config/source"
)

// warnOfSize warns of a size that has another value in some countries.
func (r *report) warnOfSize(path, text string) {
	if doubt := sizeWarning(text); doubt != "" {
		r.warn(path, "%s", doubt)
	}
}

// Size is a number of bytes. It is written with a unit, such as 1TiB. A plain number counts only if it
// can't be meant in a larger unit.
type Size int64

// MarshalText writes what UnmarshalText reads.
func (s Size) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%dB", int64(s)), nil }

var (
	// decimalComma matches a size whose only comma can't separate thousands: 1,5TiB, 0,500TiB or 1.000,5GB.
	decimalComma = source.Form(`^(0*,\d+|[\d.]*,(\d\d?|\d{4,}))([^\d.,]|$)`)
	// threeDigits matches a size whose only separator stands for thousands in some countries, and for a fraction in others.
	threeDigits = source.Form(`^([1-9]\d{0,2})([.,])(\d{3})([^\d.,].*)$`)
)

// plainLeast is the least number that is taken for bytes without a unit.
const plainLeast = 1 << 20

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Size) UnmarshalText(text []byte) error {
	written := string(text)
	if decimalComma().MatchString(written) {
		written = strings.NewReplacer(".", "", ",", ".").Replace(written)
	}

	n, err := humanize.ParseBytes(written)
	lacksUnit := strings.Trim(written, "0123456789., ") == ""
	if err != nil || n > math.MaxInt64 || lacksUnit && n < plainLeast {
		return errors.New("isn't a size: write a number and a unit, such as 500GiB or 1.5TiB")
	}

	*s = Size(n)
	return nil
}

// sizeWarning returns a warning for a size that has another value in some countries, and "" for any other.
func sizeWarning(text string) string {
	m := threeDigits().FindStringSubmatch(text)
	if m == nil {
		return ""
	}
	read, other := m[1]+m[3], strings.TrimSuffix(strings.TrimRight(m[1]+"."+m[3], "0"), ".")
	if m[2] == "." {
		read, other = other, read
	}
	return fmt.Sprintf("is %s, which alsbot reads as %s. If you mean %s, write that", secret.Shown(text), read+m[4], other+m[4])
}
