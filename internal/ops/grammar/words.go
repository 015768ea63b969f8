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

// withoutBold removes the stars with which Slack marks bold text, so that *patch status* becomes patch status. It removes the stars before
// a word, together with as many after the same word or a later one. A star before the first word needs no partner, because no command
// begins with a wildcard. Every other star stays, so that the wildcard dea* is refused, and isn't read as the role dea.
func withoutBold(text string) string {
	const removed = -1
	isMark := func(r rune) bool { return r == '*' || r == '`' }

	runes := []rune(text)
	var unclosed []int // the indexes of the stars that no star has closed yet
	for n, bounds := range wordSpans(runes) {
		first, last := bounds.start, bounds.end-1
		var leadingStars []int
		for ; first <= last && isMark(runes[first]); first++ {
			if runes[first] == '*' {
				leadingStars = append(leadingStars, first)
			}
		}

		if first > last { // The word contains only marks.
			continue
		}

		unclosed = append(unclosed, leadingStars...)
		if n == 0 {
			for _, i := range leadingStars {
				runes[i] = removed
			}
		}

		// Each trailing star closes the latest unclosed star.
		for ; isMark(runes[last]); last-- {
			if runes[last] == '*' && len(unclosed) > 0 {
				top := len(unclosed) - 1
				runes[last] = removed
				runes[unclosed[top]] = removed
				unclosed = unclosed[:top]
			}
		}
	}

	return string(slices.DeleteFunc(runes, func(r rune) bool { return r == removed }))
}

// wordSpan is the position of a word among runes. end is the index after its last rune.
type wordSpan struct{ start, end int }

// wordSpans returns where each word begins and ends, with its quotation marks. A blank inside quotes doesn't end a word.
func wordSpans(runes []rune) (spans []wordSpan) {
	openQuotes := "" // the kind of quotes that are open
	inWord := false
	for i, r := range runes {
		if kind := quotesOf(r); kind == openQuotes {
			openQuotes = ""
		} else if openQuotes == "" {
			openQuotes = kind
		}

		if openQuotes == "" && unicode.IsSpace(r) {
			inWord = false
			continue
		}

		if !inWord {
			spans = append(spans, wordSpan{start: i})
			inWord = true
		}
		spans[len(spans)-1].end = i + 1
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
	quoted    bool
	hasQuotes bool // The word contains quotes somewhere.
}

// link matches what Slack makes of a host name or an address:
// <http://a.b|a.b>.
var link = regexp.MustCompile(`<(?:https?|ftp|mailto|tel|ssh):[^<>|]*(?:\|([^<>]*))?>`)

var entities = strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">")

// unslack restores what Slack changed in a command: HTML entities, and names that Slack turned into links. It repeats that until
// nothing changes. Mentions stay, so that they can be refused.
func unslack(text string) string {
	for {
		plain := link.ReplaceAllStringFunc(entities.Replace(text), linkText)
		if plain == text { // The loop ends, because every change shortens the text.
			return text
		}
		text = plain
	}
}

// linkText returns what a person typed for a link of Slack, <URL|label>: the label, or else the URL without "mailto:".
func linkText(markup string) string {
	url, label, _ := strings.Cut(markup[1:len(markup)-1], "|")
	if label != "" {
		return label
	}
	return strings.TrimPrefix(url, "mailto:")
}

// mention matches what Slack makes of @name where a person has that name.
var mention = regexp.MustCompile(`<@([A-Z0-9]+)(?:\|([^<>|]*))?>`)

// groupMention matches what Slack makes of @name in a message, where a user group has that name.
var groupMention = regexp.MustCompile(`<!subteam\^([A-Z0-9]+)>`)

// unmarked returns a text as it was typed or copied, without the marks of a block of code.
func unmarked(text string) string {
	return strings.TrimSpace(strings.Trim(strings.TrimSpace(unslack(text)), "`"))
}

// mentionsAsNames replaces Slack's mentions of people and user groups in a sentence by @name, or by @ID if Slack sent no name.
func mentionsAsNames(text string) string {
	text = groupMention.ReplaceAllString(text, "@$1")
	return mention.ReplaceAllStringFunc(text, func(markup string) string {
		match := mention.FindStringSubmatch(markup)
		id, name := match[1], match[2]
		return "@" + cmp.Or(name, id)
	})
}

// split cuts a command into words as a shell would, but expands nothing. It removes Slack's formatting first. It refuses a text that is
// too long, leaves a quote open, or contains a character that people can't type.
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

	if s.openQuotes != "" {
		return nil, model.Refuse(model.Advise("Close it, or leave it out."), "the quote %c isn't closed", []rune(s.openQuotes)[0])
	}

	s.end()
	if len(s.words) > MaxWords {
		return nil, model.Refuse(model.Advise("Shorten the command."), "the command has %d words; %d are allowed", len(s.words), MaxWords)
	}

	// Outside quotes, remove the marks of inline code around a word, and restore the dashes that a client replaced.
	for i, w := range s.words {
		if w.quoted {
			continue
		}

		plain := w.text
		if !w.hasQuotes {
			plain = cmp.Or(strings.Trim(plain, model.CodeMark), plain)
		}
		s.words[i].text = model.RestoreDashes(plain)
	}

	return s.words, nil
}

// splitter collects words, character by character.
type splitter struct {
	words      []word
	text       strings.Builder // the present word
	inWord     bool
	quoted     bool   // the present word began in quotes
	openQuotes string // the kind of quotes that are open, or ""
	hasQuotes  bool   // the present word contains quotes
	isNested   bool   // a pair of curly quotes is open inside the quotes
}

// take adds the next character of a command: it opens or closes quotes, ends the present word, or becomes part of that word.
// Inside double quotes, a pair of curly quotes belongs to the word, as in the name of a file. rest contains the characters that follow.
func (s *splitter) take(r rune, rest []rune) {
	kind := quotesOf(r)
	matchesOpenQuotes := s.openQuotes != "" && kind == s.openQuotes
	isInnerQuote := matchesOpenQuotes && kind == model.DoubleQuotes && (s.isNested || opensPair(r, rest))

	switch {
	case isInnerQuote:
		s.isNested = !s.isNested
		s.text.WriteRune('"')
	case matchesOpenQuotes:
		s.openQuotes = ""
	case s.openQuotes == "" && kind != "":
		s.quoted = s.quoted || !s.inWord
		s.inWord = true
		s.hasQuotes = true
		s.openQuotes = kind
	case s.openQuotes == "" && (r == ' ' || r == '\t'):
		s.end()
	default:
		s.inWord = true
		s.text.WriteRune(straightQuote(r))
	}
}

// opensPair reports whether a character inside double quotes begins an inner quotation, and doesn't close the outer one. An example is
// the second quote in "/srv/the “old” files". rest contains the characters that follow.
func opensPair(r rune, rest []rune) bool {
	if r != '“' && r != '„' {
		return false
	}

	var laterQuotes []rune
	for _, other := range rest {
		if quotesOf(other) == model.DoubleQuotes {
			laterQuotes = append(laterQuotes, other)
		}
	}

	// A curly quote must end the inner quotation, and a further quote must end the outer one.
	if len(laterQuotes) < 2 || laterQuotes[0] == '"' {
		return false
	}
	// Before a blank or an apostrophe, the character is taken for a closing quote.
	return !unicode.IsSpace(rest[0]) && rest[0] != '\''
}

// end completes the present word, if there is one.
func (s *splitter) end() {
	if s.inWord {
		s.words = append(s.words, word{text: s.text.String(), quoted: s.quoted, hasQuotes: s.hasQuotes})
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

// plainBlank returns an ASCII space for every kind of Unicode space, which chat clients and keyboards may insert. It returns other
// characters unchanged.
func plainBlank(r rune) rune {
	if unicode.Is(unicode.Zs, r) {
		return ' '
	}
	return r
}

// Join turns the arguments that a shell passed to alsbot back into the text of a command, with quotes where the parser needs them.
// An argument with blanks counts as several words, as in `do "patch install"`, unless it is the value of a flag.
func Join(words []string) string {
	const blanks = " \t"

	out := slices.Clone(words)
	for i, w := range words {
		flag, value, hasEquals := strings.Cut(w, "=")
		isFlagWithValue := hasEquals && strings.HasPrefix(w, "--") && !strings.ContainsAny(flag, blanks)
		followsFlag := i > 0 && strings.HasPrefix(words[i-1], "--") && !strings.ContainsAny(words[i-1], "="+blanks)
		hasBlank := strings.ContainsAny(w, blanks)
		hasQuote := strings.ContainsAny(w, model.DoubleQuotes+model.SingleQuotes)

		switch {
		case strings.TrimSpace(w) == "":
			out[i] = model.AlwaysQuote(w)
		case !hasBlank && !hasQuote: // A plain word stays as it is.
		case isFlagWithValue:
			out[i] = flag + "=" + model.Quote(value)
		case !hasBlank || followsFlag:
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

// Crontab splits a crontab line that runs kato into its times and its kato command. For "0 3 * * * root kato data export >/dev/null",
// they are "0 3 * * *" and "data export". times is "" for a line with only su, and both are "" for any other text. Redirections are removed
// from the command. Everything else stays, such as a second command after &&, so that Parse refuses what alsbot can't do.
func Crontab(text string) (times, command string) {
	match := crontab.FindStringSubmatch(strings.Map(straightQuote, unmarked(text)))
	if match == nil {
		return "", ""
	}

	times, command = match[1], match[3]
	suQuote := match[2] // the quote that opens the command of `su -c`
	if times == "" && suQuote == "" {
		return "", ""
	}

	// Remove the quote that closes the command of `su -c`.
	if end := strings.LastIndex(command, suQuote); suQuote != "" && end >= 0 {
		command = command[:end] + command[end+1:]
	}

	return times, strings.TrimRight(redirection.ReplaceAllString(command, ""), " ;&")
}
