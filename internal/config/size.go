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

// warnOfSize warns of a size such as 1,500GB, whose separator means something else in some countries.
func (r *report) warnOfSize(path, text string) {
	if warning := sizeWarning(text); warning != "" {
		r.warn(path, "%s", warning)
	}
}

// Size is a number of bytes. It is written with a unit, such as 1TiB. A number without a unit is accepted only if it is too large to be
// meant in a larger unit.
type Size int64

// MarshalText writes what UnmarshalText reads.
func (s Size) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%dB", int64(s)), nil }

var (
	// decimalComma matches a size whose only comma can't separate thousands: 1,5TiB, 0,500TiB or 1.000,5GB.
	decimalComma = source.Form(`^(0*,\d+|[\d.]*,(\d\d?|\d{4,}))([^\d.,]|$)`)
	// threeDigits matches a size whose only separator stands for thousands in some countries, and for a fraction in others.
	threeDigits = source.Form(`^([1-9]\d{0,2})([.,])(\d{3})([^\d.,].*)$`)
)

// minWithoutUnit is the smallest number that is accepted as bytes without a unit.
const minWithoutUnit = 1 << 20

// UnmarshalText parses a size such as 500GiB or 1,5TiB. It refuses a small number without a unit, which is probably not meant as bytes.
func (s *Size) UnmarshalText(text []byte) error {
	written := string(text)
	if decimalComma().MatchString(written) {
		written = strings.NewReplacer(".", "", ",", ".").Replace(written)
	}

	n, err := humanize.ParseBytes(written)
	lacksUnit := strings.Trim(written, "0123456789., ") == ""
	isAmbiguous := lacksUnit && n < minWithoutUnit
	if err != nil || n > math.MaxInt64 || isAmbiguous {
		return errors.New("isn't a size: write a number and a unit, such as 500GiB or 1.5TiB")
	}

	*s = Size(n)
	return nil
}

// sizeWarning returns a warning for a size such as 1,500GB, whose separator means something else in some countries, or else "".
func sizeWarning(text string) string {
	match := threeDigits().FindStringSubmatch(text)
	if match == nil {
		return ""
	}
	before, after := match[1], match[3]
	separator, unit := match[2], match[4]

	asThousands := before + after
	asFraction := strings.TrimSuffix(strings.TrimRight(before+"."+after, "0"), ".")

	read, other := asThousands, asFraction
	if separator == "." {
		read, other = asFraction, asThousands
	}
	return fmt.Sprintf("is %s, which alsbot reads as %s. If you mean %s, write that", secret.Shown(text), read+unit, other+unit)
}
