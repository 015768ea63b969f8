package grammar

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"alsbot/internal/model"
)

// This file sorts the words of a text that is no command.

const (
	punctuation = "?!.,:;"
	digits      = "0123456789"
)

// sentence is a text that is no command, with its words sorted by their kinds.
type sentence struct {
	words           []string // the words before the flags, in lower case; each host's name is replaced by the constant host
	hosts           []string
	schedule, runID string
	flags           []word            // the first flag and all that follows it
	spellings       map[string]string // each word as it was typed
	dropped         []string          // the numbers and the short options, which no guess uses
}

var (
	cveID     = regexp.MustCompile(`^cve-\d{4}-\d{4,}$`)
	address   = regexp.MustCompile(`^\d+(\.\d+){3}$`)
	clockTime = regexp.MustCompile(`^\d+(:\d\d|[ap]m)`)
)

// readSentence sorts the words of a text that is no command, such as "is web1 up to date", so that the command can be guessed.
// It recognizes the hosts and schedules that around names, IP addresses, and the ID of a run. A phrase such as "back up" becomes one word.
func readSentence(words []word, around Surroundings) sentence {
	s := sentence{spellings: map[string]string{}}

	// First join the words before the flags to one line in lower case, in which phrases can be replaced.
	line := " "
	for i, w := range words {
		isFlag := strings.HasPrefix(w.text, "--") && !w.quoted
		if isFlag && w.text != "--upgradable" { // In `apt list --upgradable`, the flag counts as a word.
			s.flags = words[i:]
			break
		}

		switch {
		case w.text == "?":
			line += "? "
		case w.text == "--upgradable":
			line += "upgradable "
		case isAmong(w.text, "-y -u -h"): // These options of apt, journalctl and df limit nothing.
		case strings.HasPrefix(w.text, "-"):
			s.dropped = append(s.dropped, w.text)
		case w.hasQuotes && strings.HasPrefix(w.text, "/"): // A path in quotes stays one word.
			key := strings.Join(strings.Fields(w.text), "_")
			s.spellings[key] = w.text
			line += key + " "
		default:
			plain := strings.Trim(strings.ReplaceAll(w.text, ",", " "), punctuation)
			for text := range strings.FieldsSeq(plain) {
				s.spellings[strings.ToLower(text)] = text
				line += strings.ToLower(text) + " "
			}
		}
	}

	// Then sort the words of that line. In s.words, the placeholder host takes the place of a host's name.
	for text := range strings.FieldsSeq(phrases.Replace(line)) {
		equalsText := func(name string) bool { return strings.EqualFold(name, text) }
		hostIndex := slices.IndexFunc(around.Hosts, equalsText)
		scheduleIndex := slices.IndexFunc(around.Schedules, equalsText)
		isID := model.IDPattern.MatchString(text) && strings.ContainsAny(text, digits)

		switch {
		case hostIndex >= 0:
			s.hosts = append(s.hosts, around.Hosts[hostIndex])
			s.words = append(s.words, host)
		case address.MatchString(text):
			s.hosts = append(s.hosts, text)
			s.words = append(s.words, host)
		case scheduleIndex >= 0:
			s.schedule = around.Schedules[scheduleIndex]
			s.words = append(s.words, text)
		case isID && s.runID == "":
			s.runID = text
		case strings.Trim(text, digits) == "": // A count, as in `tail -n 100`, is no name.
			s.dropped = append(s.dropped, text)
		default:
			s.words = append(s.words, text)
		}
	}

	return s
}

// isAmong reports whether a list of words, separated by blanks, contains a word or its singular.
func isAmong(text, list string) bool {
	padded := " " + list + " "
	if strings.Contains(padded, " "+text+" ") {
		return true
	}

	mayBePlural := len(text) > 2 // "as" and "is" are no plurals.
	return mayBePlural && strings.Contains(padded, " "+strings.TrimSuffix(text, "s")+" ")
}

// hasAny reports whether the typed sentence contains a word of a list, whose words are separated by blanks. Three words of the list match
// more than themselves:
//
//   - "<schedule>", the constant schedule, matches the name of a schedule.
//   - "<name>", the constant named, matches a host, or a word that the table of synonyms doesn't know, such as "nginx".
//   - "cve" also matches the ID of a CVE.
func (s sentence) hasAny(list string) bool {
	if s.schedule != "" && isAmong(schedule, list) {
		return true
	}

	for _, text := range s.words {
		isName := text == host || !isAmong(text, vocabulary())
		matchesAsName := isName && isAmong(named, list)
		matchesAsCVE := cveID.MatchString(text) && isAmong("cve", list)
		if isAmong(text, list) || matchesAsName || matchesAsCVE {
			return true
		}
	}

	return false
}

// vocabulary returns all words that the table of synonyms knows, separated by blanks.
var vocabulary = sync.OnceValue(func() string {
	lists := []string{fillers, earlier, later, negations, doing, changing}
	for _, syn := range synonyms {
		lists = append(lists, syn.words, syn.answers)
	}
	return strings.Join(lists, " ")
})

// spelled returns a word of the sentence as it was typed.
func (s sentence) spelled(text string) string { return cmp.Or(s.spellings[text], text) }

// wordsExcept returns the words of the sentence that aren't in a list. It leaves out the hosts too.
func (s sentence) wordsExcept(list string) []string {
	var others []string
	for _, text := range s.words {
		if text != host && !isAmong(text, list) {
			others = append(others, text)
		}
	}
	return others
}

// changeVerb returns the verb with which a typed sentence asks for a change, such as "install", or "" if it has none. A word such as
// "backup" is a verb in "please backup web1", and a noun in "backup status". Its neighbors decide that.
func (s sentence) changeVerb() string {
	const (
		beforeVerb = "please pls plz and then to you lets just now sudo os do should can could"
		afterNoun  = "list ls status state history info log size schedule time required needed due available ok failed check"
	)

	isQuestion := s.isQuestion()
	padded := slices.Concat([]string{"please"}, s.words, []string{""}) // The first word stands where a verb may stand.
	for i, text := range s.words {
		// The list changing contains the words that always ask for a change, even in a question.
		if slices.Contains(strings.Fields(changing), text) {
			return text
		}
		if isQuestion {
			continue
		}

		before, after := padded[i], padded[i+2]
		// An example is "do a backup".
		if text == "do" && isAmong(after, "a the") {
			return text
		}

		isNextLast := i+2 == len(s.words)
		endsInWaiting := isNextLast && isAmong(after, waiting) // as in `update pending`
		standsAsVerb := isAmong(before, beforeVerb) && !isAmong(after, afterNoun) && !endsInWaiting
		if standsAsVerb && slices.Contains(strings.Fields(verbOrNoun), text) {
			return text
		}
	}

	return ""
}

// isQuestion reports whether the sentence begins like a question, such as "did the backup work" or "do we need a reboot".
func (s sentence) isQuestion() bool {
	if len(s.words) < 2 {
		return false
	}
	if s.words[0] == "do" {
		return isAmong(s.words[1], "we i")
	}
	return isAmong(s.words[0], "does did which what is are")
}

// isName reports whether a typed word that the table of synonyms doesn't know is surely the name of a package, a service or a database.
// An example is "nginx" in "log of nginx". target says how the guessed command would take the name. With asSeries, it chooses backups.
func (s sentence) isName(text string, target place, around Surroundings) bool {
	// alsbot doesn't know every package or unit, so a word after "of" or "for" counts as a name too.
	// It does know all data that it has backed
	// up, so that rule doesn't apply to backups.
	i := slices.Index(s.words, text)
	isIntroduced := i > 0 && isAmong(s.words[i-1], "of for tail journalctl")
	if isIntroduced && target != asSeries {
		return true
	}

	hasFormOfName := text == cron || cveID.MatchString(text) || strings.HasPrefix(text, "/")
	if hasFormOfName {
		return true
	}

	return around.Knows != nil && around.Knows(text)
}
