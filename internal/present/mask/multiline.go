package mask

import (
	"regexp"
	"strings"
)

// multilineSecrets masks secrets that span several lines. It remembers a secret that began and hasn't ended yet, so that a long text
// can be masked in parts.
type multilineSecrets struct {
	key   keyBlock
	value yamlBlock
}

// mask masks the private keys and the secret YAML blocks in the next part of a text.
func (m *multilineSecrets) mask(text string) string { return m.value.mask(m.key.mask(text)) }

// keyBlock masks private keys in PEM format. Each line of a key may have a prefix, such as the timestamp of a log.
type keyBlock struct {
	inside      bool // A key began and hasn't ended.
	prefixWords int  // the number of words before the key's text on each line
}

var (
	keyBegin = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----`)
	keyEnd   = regexp.MustCompile(`-----END [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----`)
	keyLine  = regexp.MustCompile(`^(?:[A-Za-z0-9+/=]*|[A-Za-z0-9-]+: .*)$`)
)

// mask replaces each private key in the next part of a text by keyPlaceholder. It also recognizes a key whose beginning or end is
// cut off.
func (k *keyBlock) mask(text string) string {
	if !k.inside && !strings.Contains(text, "PRIVATE KEY") {
		return text
	}

	text, endsInNewline := strings.CutSuffix(text, "\n")
	var kept []string
	for line := range strings.SplitSeq(text, "\n") {
		// An end without a beginning means that the text starts inside a key. Remove the key's lines that were already kept.
		if before, after, ok := k.cutUnmatchedEnd(line); ok {
			k.prefixWords = len(strings.Fields(before))
			for len(kept) > 0 && k.isKeyLine(kept[len(kept)-1]) {
				kept = kept[:len(kept)-1]
			}
			line = before + keyPlaceholder + after
		}

		if masked, keep := k.maskLine(line); keep {
			kept = append(kept, masked)
		}
	}

	if endsInNewline {
		kept = append(kept, "")
	}
	return strings.Join(kept, "\n")
}

// cutUnmatchedEnd cuts a line around the end marker of a key whose beginning wasn't seen. ok is false if the line has no such marker.
func (k *keyBlock) cutUnmatchedEnd(line string) (before, after string, ok bool) {
	end := keyEnd.FindStringIndex(line)
	if end == nil || k.inside {
		return "", "", false
	}

	before, after = line[:end[0]], line[end[1]:]
	if keyBegin.MatchString(before) {
		return "", "", false
	}
	return before, after, true
}

const keyPlaceholder = "[private key: " + placeholder + "]"

// isKeyLine reports whether a line, without its prefix, can be part of a key.
func (k *keyBlock) isKeyLine(line string) bool {
	words := strings.Fields(line)
	afterPrefix := words[min(k.prefixWords, len(words)):]
	return keyLine.MatchString(strings.Join(afterPrefix, " "))
}

// maskLine returns what remains of a line after masking, and reports whether the line is kept. The first line of a key gets
// keyPlaceholder, and its other lines are dropped. Text after the end of a key is masked again, because another key may follow.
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

	head := line[:begin[0]] + keyPlaceholder
	tail := line[begin[1]:]
	if end := keyEnd.FindStringIndex(tail); end != nil { // The whole key is on this line.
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
	inside bool // A block began and hasn't ended.
	column int  // the column in which the secret's name begins
}

// blockStart matches the line that starts a secret in a YAML block. Its group is the block indicator, with any comment.
var blockStart = regexp.MustCompile(`(?i)["']?[\w.-]*(?:pass|pwd|secret|token|key)[\w.-]*["']?:\s+([|>][-+0-9]{0,2}(?:\s+#.*)?)\s*$`)

// mask replaces each secret block in the next part of a text: the block indicator becomes the placeholder, and the block's lines are
// dropped.
func (y *yamlBlock) mask(text string) string {
	if !y.inside && !strings.ContainsAny(text, "|>") {
		return text
	}

	var b strings.Builder
	for line := range strings.Lines(text) {
		content := strings.TrimSuffix(line, "\n")
		if y.inside && y.continuesBlock(content) {
			continue
		}

		y.inside = false
		if mayStartBlock(content) {
			if match := blockStart.FindStringSubmatchIndex(content); match != nil {
				indicatorStart, indicatorEnd := match[2], match[3]
				y.inside = true
				y.column = match[0]
				line = line[:indicatorStart] + placeholder + line[indicatorEnd:]
			}
		}

		b.WriteString(line)
	}

	return b.String()
}

// continuesBlock reports whether a line belongs to the open block, because it is empty, or indented further than the secret's name.
func (y *yamlBlock) continuesBlock(line string) bool {
	return len(line) <= y.column || line[y.column] == ' '
}

// mayStartBlock reports whether a colon on a line is followed by | or >. This cheap test saves most lines the expensive search for
// blockStart.
func mayStartBlock(line string) bool {
	rest := line
	for {
		_, afterColon, hasColon := strings.Cut(rest, ":")
		rest = strings.TrimLeft(afterColon, " \t\f")
		if !hasColon || rest == "" {
			return false
		}
		if rest[0] == '|' || rest[0] == '>' {
			return true
		}
	}
}
