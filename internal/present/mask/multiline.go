package mask

import (
	"regexp"
	"strings"
)

// multilineSecrets masks secrets that span several lines. It remembers a secret that has begun and not ended, so that a long text
// can be masked in parts.
type multilineSecrets struct {
	key   keyBlock
	value yamlBlock
}

func (o *multilineSecrets) mask(text string) string { return o.value.mask(o.key.mask(text)) }

// keyBlock masks private keys in PEM format. Each line of a key may have a prefix, such as the timestamp of a log.
type keyBlock struct {
	inside      bool
	prefixWords int
}

var (
	keyBegin = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----`)
	keyEnd   = regexp.MustCompile(`-----END [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----`)
	keyLine  = regexp.MustCompile(`^(?:[A-Za-z0-9+/=]*|[A-Za-z0-9-]+: .*)$`)
)

func (k *keyBlock) mask(text string) string {
	if !k.inside && !strings.Contains(text, "PRIVATE KEY") {
		return text
	}

	text, ended := strings.CutSuffix(text, "\n")
	var out []string
	for line := range strings.SplitSeq(text, "\n") {
		// An end without a beginning means that the text starts inside a key. Remove the key's lines that are already in out.
		if end := keyEnd.FindStringIndex(line); end != nil && !k.inside && !keyBegin.MatchString(line[:end[0]]) {
			k.prefixWords = len(strings.Fields(line[:end[0]]))
			for len(out) > 0 && k.isKeyLine(out[len(out)-1]) {
				out = out[:len(out)-1]
			}
			line = line[:end[0]] + privateKey + line[end[1]:]
		}

		line, keep := k.maskLine(line)
		if keep {
			out = append(out, line)
		}
	}

	if ended {
		out = append(out, "")
	}
	return strings.Join(out, "\n")
}

const privateKey = "[private key: " + placeholder + "]"

// isKeyLine reports whether a line, without its prefix, can be part of a key.
func (k *keyBlock) isKeyLine(line string) bool {
	words := strings.Fields(line)
	return keyLine.MatchString(strings.Join(words[min(k.prefixWords, len(words)):], " "))
}

// maskLine returns what remains of a line after masking, and reports whether the line is kept.
func (k *keyBlock) maskLine(line string) (string, bool) {
	if k.inside {
		if end := keyEnd.FindStringIndex(line); end != nil {
			k.inside = false
			rest, _ := k.maskLine(line[end[1]:])
			return rest, strings.TrimSpace(rest) != ""
		}
		if k.isKeyLine(line) {
			return "", false
		}
		k.inside = false // The key was cut off, and ordinary text follows.
	}

	begin := keyBegin.FindStringIndex(line)
	if begin == nil {
		return line, true
	}

	head := line[:begin[0]] + privateKey
	tail := line[begin[1]:]
	if end := keyEnd.FindStringIndex(tail); end != nil {
		rest, _ := k.maskLine(tail[end[1]:])
		return head + rest, true
	}

	k.inside = true
	k.prefixWords = len(strings.Fields(line[:begin[0]]))
	return head, true
}

// yamlBlock masks a secret that YAML writes as a block: the indented lines after `name: |` or `name: >`. All lines may have a
// prefix of the same length, such as the timestamp of a log.
type yamlBlock struct {
	inside bool
	column int // the column in which the secret's name begins
}

// blockStart matches the line that starts a secret in a YAML block. Its group is the block indicator, with any comment.
var blockStart = regexp.MustCompile(`(?i)["']?[\w.-]*(?:pass|pwd|secret|token|key)[\w.-]*["']?:\s+([|>][-+0-9]{0,2}(?:\s+#.*)?)\s*$`)

func (y *yamlBlock) mask(text string) string {
	if !y.inside && !strings.ContainsAny(text, "|>") {
		return text
	}

	var b strings.Builder
	for line := range strings.Lines(text) {
		bare := strings.TrimSuffix(line, "\n")
		if y.inside && (len(bare) <= y.column || bare[y.column] == ' ') {
			continue
		}

		y.inside = false
		if mayStartBlock(bare) {
			if at := blockStart.FindStringSubmatchIndex(bare); at != nil {
				y.inside = true
				y.column = at[0]
				line = line[:at[2]] + placeholder + line[at[3]:]
			}
		}

		b.WriteString(line)
	}

	return b.String()
}

// mayStartBlock is a cheap test that spares most lines the expensive search for blockStart.
func mayStartBlock(line string) bool {
	for {
		_, rest, found := strings.Cut(line, ":")
		line = strings.TrimLeft(rest, " \t\f")
		if !found || line == "" {
			return false
		}
		if line[0] == '|' || line[0] == '>' {
			return true
		}
	}
}
