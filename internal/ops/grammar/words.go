package grammar

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// withoutBold removes the stars of bold text: those before a word, together with as many after the same word or a
// later one. A star before the first word needs no partner, because no command begins with a wildcard. Every other
// star stays, so that dea* is refused and not read as dea.
func withoutBold(text string) string {
	const removed = -1
	runes := []rune(text)
	var open []int // where the stars are that no star has closed yet
	for n, w := range wordSpans(runes) {
		first, last := w[0], w[1]-1
		var before []int
		for ; first <= last && (runes[first] == '*' || runes[first] == '`'); first++ {
			if runes[first] == '*' {
				before = append(before, first)
			}
		}

		if first > last { // the word has only marks
			continue
		}

		for _, i := range before {
			open = append(open, i)
			if n == 0 {
				runes[i] = removed
			}
		}

		for ; runes[last] == '*' || runes[last] == '`'; last-- {
			if top := len(open) - 1; runes[last] == '*' && top >= 0 {
				runes[last] = removed
				runes[open[top]] = removed
				open = open[:top]
			}
		}
	}

	return string(slices.DeleteFunc(runes, func(r rune) bool { return r == removed }))
}

// wordSpans returns where each word begins and ends, with its quotation marks.
func wordSpans(runes []rune) (spans [][2]int) {
	quotes := ""
	inWord := false
	for i, r := range runes {
		if kind := quotesOf(r); kind == quotes {
			quotes = ""
		} else if quotes == "" {
			quotes = kind
		}

		blank := quotes == "" && unicode.IsSpace(r)
		if !blank && !inWord {
			spans = append(spans, [2]int{i, i})
		}

		inWord = !blank
		if inWord {
			spans[len(spans)-1][1] = i + 1
		}
	}

	return spans
}

// Limits of one command. A longer one is refused, not cut.
const (
	MaxWords  = 64  // words of a command
	MaxReason = 500 // bytes of a reason
)

// word is one word of a command.
type word struct {
	text string
	// quoted is true if the word began in quotes. It is neither a flag nor a
	// cluster then.
	quoted bool
	quotes bool // The word has quotes somewhere.
}

// link matches what Slack makes of a host name or an address:
// <http://a.b|a.b>.
var link = regexp.MustCompile(`<(?:https?|ftp|mailto|tel|ssh):[^<>|]*(?:\|([^<>]*))?>`)

var entities = strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">")

// unslack restores what Slack changed in a command: entities, and names that
// it made links. Mentions stay, so that they can be refused.
func unslack(text string) string {
	for {
		plain := link.ReplaceAllStringFunc(entities.Replace(text), func(l string) string {
			inner := l[1 : len(l)-1]
			if _, label, ok := strings.Cut(inner, "|"); ok && label != "" {
				return label
			}
			url, _, _ := strings.Cut(inner, "|")
			return strings.TrimPrefix(url, "mailto:")
		})

		if plain == text { // The loop ends, because every change shortens the text.
			return text
		}

		text = plain
	}
}

// mention matches what Slack makes of @name where a person has that name.
var mention = regexp.MustCompile(`<@([A-Z0-9]+)(?:\|([^<>|]*))?>`)

// groupMention matches what Slack makes of @name in a message, where a user group has that name.
var groupMention = regexp.MustCompile(`<!subteam\^([A-Z0-9]+)>`)

// unmarked returns a text as it was typed or copied, without the marks of a block of code.
func unmarked(text string) string {
	return strings.TrimSpace(strings.Trim(strings.TrimSpace(unslack(text)), "`"))
}

// mentionsAsNames writes the mentions of people and user groups in a sentence as names.
func mentionsAsNames(text string) string {
	text = groupMention.ReplaceAllString(text, "@$1")
	return mention.ReplaceAllStringFunc(text, func(m string) string {
		if part := mention.FindStringSubmatch(m); part[2] != "" {
			return "@" + part[2]
		}
		return "@" + mention.FindStringSubmatch(m)[1]
	})
}

// split cuts a command into words as a shell would, but expands nothing.
func split(text string) ([]word, error) {
	if len(text) > model.MaxText {
		return nil, model.Refuse(model.Advise("Type a shorter command."),
			"the command has %d bytes; %d are allowed", len(text), model.MaxText)
	}
	if !utf8.ValidString(text) {
		return nil, model.Refuse(model.Advise("Type it again instead of pasting it."), "the command isn't valid UTF-8 text")
	}

	var s splitter
	runes := []rune(withoutBold(unmarked(text)))
	for i, r := range runes {
		r = plainBlank(r)
		if r == '`' {
			r = 'ˋ' // This looks like a backtick, but doesn't start code in a message that repeats the word.
		}
		if prose.Untypable(r) {
			return nil, model.Refuse(model.Advise("Type the command on one line, without it."),
				"%s can't be part of a command", prose.DescribeRune(r))
		}
		s.take(r, runes[i+1:])
	}

	if s.quotes != "" {
		return nil, model.Refuse(model.Advise("Close it, or leave it out."), "the quote %c isn't closed", []rune(s.quotes)[0])
	}

	s.end()
	if len(s.words) > MaxWords {
		return nil, model.Refuse(model.Advise("Shorten the command."), "the command has %d words; %d are allowed", len(s.words), MaxWords)
	}

	for i, w := range s.words {
		if !w.quotes {
			w.text = cmp.Or(strings.Trim(w.text, model.CodeMark), w.text)
		}
		if !w.quoted {
			s.words[i].text = model.RestoreDashes(w.text)
		}
	}

	return s.words, nil
}

// splitter collects words, character by character.
type splitter struct {
	words     []word
	text      strings.Builder // the present word
	inWord    bool
	quoted    bool   // the present word began in quotes
	quotes    string // the kind of quotes that are open, or ""
	hasQuotes bool   // the present word contains quotes
	isNested  bool   // a pair of curly quotes is open inside the quotes
}

// take adds the next character of a command: it opens or closes quotes, ends the present word, or becomes part of that word.
// Inside quotes, a pair of curly ones belongs to the word, as in the name of a file. rest has the characters that follow.
func (s *splitter) take(r rune, rest []rune) {
	kind := quotesOf(r)
	switch {
	case s.quotes == model.DoubleQuotes && kind == s.quotes && (s.isNested || opensPair(r, rest)):
		s.isNested = !s.isNested
		s.text.WriteRune('"')
	case s.quotes != "" && kind == s.quotes:
		s.quotes = ""
	case s.quotes == "" && kind != "":
		s.quoted = s.quoted || !s.inWord
		s.inWord = true
		s.hasQuotes = true
		s.quotes = kind
	case s.quotes == "" && (r == ' ' || r == '\t'):
		s.end()
	default:
		s.inWord = true
		s.text.WriteRune(straightQuote(r))
	}
}

// opensPair reports whether a character begins a quotation that a curly quote ends, before another quote ends the word.
func opensPair(r rune, rest []rune) bool {
	later := slices.DeleteFunc(slices.Clone(rest), func(other rune) bool { return quotesOf(other) != model.DoubleQuotes })
	return (r == '“' || r == '„') && len(later) >= 2 && later[0] != '"' && !unicode.IsSpace(rest[0]) && rest[0] != '\''
}

// end completes the present word, if there is one.
func (s *splitter) end() {
	if s.inWord {
		s.words = append(s.words, word{text: s.text.String(), quoted: s.quoted, quotes: s.hasQuotes})
	}
	s.text.Reset()
	s.inWord = false
	s.quoted = false
	s.hasQuotes = false
}

// quotesOf returns the kind of quotes that a character belongs to, or "".
func quotesOf(r rune) string {
	for _, kind := range []string{model.DoubleQuotes, model.SingleQuotes} {
		if strings.ContainsRune(kind, r) {
			return kind
		}
	}
	return ""
}

// straightQuote returns the straight quote for a curved one.
func straightQuote(r rune) rune {
	switch {
	case strings.ContainsRune(model.DoubleQuotes, r):
		return '"'
	case strings.ContainsRune(model.SingleQuotes, r):
		return '\''
	}
	return r
}

// plainBlank returns a blank for every kind of blank: chat clients and keyboards
// put others where people see one.
func plainBlank(r rune) rune {
	if unicode.Is(unicode.Zs, r) {
		return ' '
	}
	return r
}

// Join returns the words that a shell has made of a command as one text. A word
// with blanks is a part of the command, as in `do "patch install"`, unless it is
// the value of a flag.
func Join(words []string) string {
	out := slices.Clone(words)
	for i, w := range words {
		flag, value, valued := strings.Cut(w, "=")
		followsFlag := i > 0 && strings.HasPrefix(words[i-1], "--") && !strings.ContainsAny(words[i-1], "= \t")
		switch {
		case strings.TrimSpace(w) == "":
			out[i] = model.AlwaysQuote(w)
		case !strings.ContainsAny(w, " \t"+model.DoubleQuotes+model.SingleQuotes):
		case valued && strings.HasPrefix(w, "--") && !strings.ContainsAny(flag, " \t"):
			out[i] = flag + "=" + model.Quote(value)
		case !strings.ContainsAny(w, " \t"), followsFlag:
			out[i] = model.Quote(w)
		}
	}

	return strings.Join(out, " ")
}

var (
	// crontab matches what a crontab or su runs with kato: the times, su, the quote that su's command opens, and the rest.
	crontab = regexp.MustCompile(`^(?:([\d*]\S*(?:\s+[\w*/,-]+){4})\s+(?:\w+\s+)?)?(?:\S*su\s[^'"]*-c\s+(['"]))?(?:\S*/)?kato\s+(.+)$`)
	// redirection matches what only says where the output of a shell's command goes.
	redirection = regexp.MustCompile(`(?:\s+\d|\s*&?)>>?\s*(?:&\d|[^\s;&|]+)|\s*\|\s*[^|;&]+$`)
)

// Crontab splits a crontab line that runs kato into its times and its kato command. times is "" for a line with only su, and
// both are "" for any other text. Redirections are removed from the command. Everything else stays, such as a second command
// after &&, so that Parse refuses what alsbot can't do.
func Crontab(text string) (times, command string) {
	m := crontab.FindStringSubmatch(strings.Map(straightQuote, unmarked(text)))
	if m == nil || m[1]+m[2] == "" {
		return "", ""
	}
	command = m[3]
	if end := strings.LastIndex(command, m[2]); m[2] != "" && end >= 0 {
		command = command[:end] + command[end+1:]
	}
	return m[1], strings.TrimRight(redirection.ReplaceAllString(command, ""), " ;&")
}
