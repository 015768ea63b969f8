// Package secret keeps secrets out of what is printed.
package secret

import (
	"fmt"
	"log/slog"
	"strings"
)

// Secret is a string that always prints masked. Reveal returns its value.
type Secret string

// Masked stands for a secret wherever one is shown.
const Masked = "••••••"

// Reveal returns the value.
func (s Secret) Reveal() string { return string(s) }

// String masks the secret; an empty one stays empty.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return Masked
}

// Format masks the secret for every verb, even one that doesn't fit a string.
func (s Secret) Format(f fmt.State, verb rune) {
	isGoSyntax := verb == 'v' && f.Flag('#')
	if verb == 'q' || isGoSyntax {
		_, _ = fmt.Fprintf(f, "%q", s.String())
		return
	}
	_, _ = f.Write([]byte(s.String()))
}

// LogValue masks the secret in logs.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText masks the secret in JSON and YAML.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Shown quotes a value for a message about a mistake: short, on one line, and masked if it looks like a misplaced token.
func Shown(value string) string {
	isSlackToken := strings.Contains(value, "xox") || strings.Contains(value, "xapp-")
	isAgeIdentity := strings.Contains(strings.ToUpper(value), "AGE-SECRET-KEY-")
	if isSlackToken || isAgeIdentity {
		return Masked
	}

	const maxRunes = 80
	if runes := []rune(value); len(runes) > maxRunes {
		value = string(runes[:maxRunes]) + "…"
	}
	return fmt.Sprintf("%q", value)
}
