package bot

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"alsbot/config"
)

// maskText replaces a secret.
const maskText = "••••••"

// secrets masks values that must not be shown: those in the config, in the
// forms in which programs print them, and whatever looks like a secret.
type secrets []string // longest first

func newSecrets(values []config.Secret) (s secrets) {
	for _, value := range values {
		v := value.Reveal()
		if len(v) < config.Maskable {
			continue
		}
		s = append(s, v, url.QueryEscape(v), url.PathEscape(v), hex.EncodeToString([]byte(v)), strings.ReplaceAll(v, "'", `'\''`))
		for _, quoted := range []string{strconv.Quote(v), string(encoded(v))} {
			s = append(s, quoted[1:len(quoted)-1])
		}
		s = append(s, base64Forms(v)...)
	}
	slices.SortFunc(s, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return slices.Compact(s)
}

// base64Forms returns what a value looks like inside longer base64, at each of
// the three positions where it can start in a group.
func base64Forms(v string) []string {
	var forms []string
	for _, enc := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		for shift := range 3 {
			e := enc.EncodeToString([]byte(strings.Repeat("x", shift) + v))
			head := 0
			if shift > 0 {
				head = shift + 1 // characters that depend on what stands before, too
			}
			tail := len(e)
			if (shift+len(v))%3 != 0 {
				tail-- // and the one that depends on what follows
			}
			if tail-head >= config.Maskable {
				forms = append(forms, e[head:tail])
			}
		}
	}
	return forms
}

// mask masks whole lines. If they are part of a longer text, k carries what the next part needs to know.
func (s secrets) mask(k *keyBlock, text string) string {
	text = s.maskKnown(k.mask(text))
	all := markable(text)
	likely := slices.DeleteFunc(slices.Clone(patterns), func(p pattern) bool { return !p.markedIn(all) })
	if len(likely) == 0 {
		return text
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		marks := markable(line)
		for _, p := range likely {
			if p.markedIn(marks) {
				line = p.re().ReplaceAllString(line, "${1}"+maskText+"${2}")
			}
		}
		b.WriteString(line)
	}
	return b.String()
}

// maskKnown masks only values that the config has.
func (s secrets) maskKnown(text string) string {
	for _, v := range s {
		text = strings.ReplaceAll(text, v, maskText)
	}
	return text
}

// pattern is a form that secrets have on one line; its two groups stay before and after the mask. It is
// tried only on lines that have a marker: that keeps long output cheap.
type pattern struct {
	markers []string // as markable writes them
	re      func() *regexp.Regexp
}

var unpadded = strings.NewReplacer(" ", "", "\t", "", `"`, "", "'", "", `\`, "", ":", "=")

// markable returns text in which every way to assign a value reads name=value.
func markable(text string) string { return unpadded.Replace(strings.ToLower(text)) }

func (p pattern) markedIn(text string) bool {
	return slices.ContainsFunc(p.markers, func(m string) bool { return strings.Contains(text, m) })
}

func newPattern(markers, re string) pattern {
	return pattern{strings.Split(markable(markers), "|"), sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(re) })}
}

// A shell joins what stands between quotation marks and beside them. The ” that ends a
// quotation of alsbot's own stays.
const (
	quoted   = `(?:"(?:[^"\\\n]|\\.)*"|"[^"\n]*"|'[^'\n]*')`
	unquoted = `(?:[^\s,;&"'<>{}”]|”[^\s,;&"'<>{}.:)])`
)

// typedValue matches an argument of a command, also within JSON.
const typedValue = `(?:"(?:[^"\\\n]|\\.)*"|\\"[^"\n]*"|'[^'\n]*'|(?:\\"|["'][^\s,:}\]"']|[^\s"'])+)`

// typedValues matches the rest of a command: kato's history lacks the quotes that were typed.
const typedValues = `(?:\{[^\n]*|` + typedValue + `(?: ` + typedValue + `)*)`

// optionWords matches options between the words of a command.
const optionWords = `(?:\s{0,4}-\S{1,20}\s)*\s{0,4}`

// assigned matches the name of a secret up to its value.
const assigned = `(?:pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|access|secret|licen[cs]e)[_-]?key)` +
	`\\{0,3}["']?\s{0,4}(?:=>|[=:])\s{0,4}`

var patterns = []pattern{
	newPattern("xox|xapp-", `\bx(?:ox[a-z]|app|oxe\.xox[a-z])-[0-9A-Za-z-]{6,}`),
	newPattern("akia", `\bAKIA[0-9A-Z]{16}\b`),
	newPattern("pass=|password=|passwd=|passphrase=|pwd=|secret=|token=|key=", `(?i)(`+assigned+`\\{0,3})(?:`+
		`(?:[\[{$|(!“\x60]|[a-z]["'])[^\n]*|`+ // a list, or a form that isn't read: to its end
		quoted+`(?:`+quoted+`|`+unquoted+`)*|(?:\\ |`+unquoted+`)+)`),
	newPattern("bearer", `(?i)\b(bearer\s{1,4})[A-Za-z0-9._~+/-]{8,}=*`),
	newPattern("authorization", `(?i)\b(authorization["']?\s{0,4}[:=]\s{0,4}["']?basic\s{1,4})[A-Za-z0-9+/_-]+=*`),
	newPattern("@", `(://[^\s/:@]+:)[^\s/]+(@)`),
	// What people typed, as logs and kato's history have it.
	newPattern("identified by|password '", `(?i)\b((?:identified by|password)\s{1,4})'(?:[^'\n]|'')*'`),
	newPattern("curl ", `(\bcurl\s[^\n]{0,400}?-u\s{0,4})`+typedValue),
	newPattern("--pas|--tok|--secret", `(?i)(--(?:pas[a-z]{0,7}|tok(?:en?)?|secret)\s{1,4})`+typedValues),
	newPattern("firstuser|upstream_proxy", `(\b(?:firstuser|upstream_proxy)\b[^\n]{0,400}?\s-p\s{0,4})`+typedValues),
	newPattern("license set", `(\blicense set\s{1,4}(?:--\s{1,4})?)`+typedValues),
	newPattern("config set|config push", `(?i)(\bconfig (?:set|push)\s`+optionWords+`[^\s-]\S*\s{1,4}`+optionWords+
		`\S*(?:pass|pwd|secret|token|key|license)\S*\s{1,4})`+typedValues),
}

// keyBlock masks private keys, which span many lines. Each may have a prefix, such as a log's time.
type keyBlock struct {
	inside bool
	prefix int // words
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
	var out []string
	for line := range strings.SplitSeq(text, "\n") {
		if end := keyEnd.FindStringIndex(line); end != nil && !k.inside && !keyBegin.MatchString(line[:end[0]]) { // the text begins within a key
			k.prefix = len(strings.Fields(line[:end[0]]))
			for len(out) > 0 && k.has(out[len(out)-1]) {
				out = out[:len(out)-1]
			}
			line = line[:end[0]] + privateKey + line[end[1]:]
		}
		line, keep := k.line(line)
		if keep {
			out = append(out, line)
		}
	}
	return strings.Join(out, "\n")
}

const privateKey = "[private key: " + maskText + "]"

// has reports whether a line, without its prefix, can be part of a key.
func (k *keyBlock) has(line string) bool {
	words := strings.Fields(line)
	return keyLine.MatchString(strings.Join(words[min(k.prefix, len(words)):], " "))
}

// line returns what is left of one line, and whether anything is.
func (k *keyBlock) line(line string) (string, bool) {
	if k.inside {
		if end := keyEnd.FindStringIndex(line); end != nil {
			k.inside = false
			rest, _ := k.line(line[end[1]:])
			return rest, strings.TrimSpace(rest) != ""
		}
		if k.has(line) {
			return "", false
		}
		k.inside = false // no key any more: the block was cut short
	}
	begin := keyBegin.FindStringIndex(line)
	if begin == nil {
		return line, true
	}
	head, tail := line[:begin[0]]+privateKey, line[begin[1]:]
	if end := keyEnd.FindStringIndex(tail); end != nil {
		rest, _ := k.line(tail[end[1]:])
		return head + rest, true
	}
	k.inside, k.prefix = true, len(strings.Fields(line[:begin[0]]))
	return head, true
}
