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

// sentence is what a person has typed, sorted by the kinds of its words.
type sentence struct {
	words           []string // words has all but the flags, in lower case. A host's name is there as the constant host.
	hosts           []string
	schedule, runID string
	flags           []word            // flags has the first flag and all that follows it.
	spellings       map[string]string // spellings has each word as it was typed.
	lost            []string          // lost has the numbers and the short options, which no guess takes over.
}

var (
	cveID     = regexp.MustCompile(`^cve-\d{4}-\d{4,}$`)
	address   = regexp.MustCompile(`^\d+(\.\d+){3}$`)
	clockTime = regexp.MustCompile(`^\d+(:\d\d|[ap]m)`)
)

func readSentence(words []word, around Surroundings) (s sentence) {
	line := " "
	s.spellings = map[string]string{}
	for i, w := range words {
		if strings.HasPrefix(w.text, "--") && !w.quoted && w.text != "--upgradable" {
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
			s.lost = append(s.lost, w.text)
		case w.quotes && strings.HasPrefix(w.text, "/"): // A path in quotes stays one word.
			key := strings.Join(strings.Fields(w.text), "_")
			s.spellings[key] = w.text
			line += key + " "
		default:
			for text := range strings.FieldsSeq(strings.Trim(strings.ReplaceAll(w.text, ",", " "), punctuation)) {
				s.spellings[strings.ToLower(text)] = text
				line += strings.ToLower(text) + " "
			}
		}
	}

	for _, text := range strings.Fields(phrases.Replace(line)) {
		isIt := func(name string) bool { return strings.EqualFold(name, text) }
		if i := slices.IndexFunc(around.Hosts, isIt); i >= 0 {
			s.hosts = append(s.hosts, around.Hosts[i])
			text = host
		} else if address.MatchString(text) {
			s.hosts = append(s.hosts, text)
			text = host
		} else if i := slices.IndexFunc(around.Schedules, isIt); i >= 0 {
			s.schedule = around.Schedules[i]
		} else if model.IDPattern.MatchString(text) && strings.ContainsAny(text, digits) && s.runID == "" {
			s.runID = text
			continue
		} else if strings.Trim(text, digits) == "" { // A count, as in `tail -n 100`, is no name.
			s.lost = append(s.lost, text)
			continue
		}

		s.words = append(s.words, text)
	}

	return s
}

// isAmong reports whether a list has a word, or its singular.
func isAmong(text, list string) bool {
	return strings.Contains(" "+list+" ", " "+text+" ") || len(text) > 2 &&
		strings.Contains(" "+list+" ", " "+strings.TrimSuffix(text, "s")+" ")
}

// has reports whether the sentence has a word of a list.
func (s sentence) has(list string) bool {
	return s.schedule != "" && isAmong(schedule, list) || slices.ContainsFunc(s.words, func(text string) bool {
		isName := text == host || !isAmong(text, vocabulary())
		return isAmong(text, list) || isName && isAmong(named, list) || cveID.MatchString(text) && isAmong("cve", list)
	})
}

// vocabulary returns all words of the table.
var vocabulary = sync.OnceValue(func() string {
	all := []string{fillers, earlier, later, negations, doing, changing}
	for _, w := range synonyms {
		all = append(all, w.words, w.answers)
	}
	return strings.Join(all, " ")
})

// spelled returns a word of the sentence as it was typed.
func (s sentence) spelled(text string) string { return cmp.Or(s.spellings[text], text) }

// besides returns the words that aren't in a list.
func (s sentence) besides(list string) []string {
	return slices.DeleteFunc(slices.Clone(s.words), func(text string) bool { return text == host || isAmong(text, list) })
}

// order returns the verb with which the sentence asks for a change, or "". A word such as backup is a verb only where one would stand.
func (s sentence) order() string {
	isQuestion := len(s.words) > 1 && (isAmong(s.words[0], "does did which what is are") || s.words[0] == "do" && isAmong(s.words[1], "we i"))
	words := slices.Concat([]string{"please"}, s.words, []string{""})
	for i, text := range s.words {
		before, after := words[i], words[i+2]
		if text == "do" && !isQuestion && isAmong(after, "a the") {
			return text
		}
		isNoun := isQuestion || !isAmong(before, "please pls plz and then to you lets just now sudo os do should can could") ||
			isAmong(after, "list ls status state history info log size schedule time required needed due available ok failed check") ||
			isAmong(after, waiting) && i+2 == len(s.words)
		if slices.Contains(strings.Fields(changing), text) || slices.Contains(strings.Fields(verbOrNoun), text) && !isNoun {
			return text
		}
	}

	return ""
}

// isName reports whether a word that the table doesn't know is surely the name of a package, a service or a database.
// The store knows every series of backups, but not every package or unit.
func (s sentence) isName(text string, at place, around Surroundings) bool {
	i := slices.Index(s.words, text)
	isIntroduced := at != asSeries && i > 0 && isAmong(s.words[i-1], "of for tail journalctl")
	return isIntroduced || text == cron || cveID.MatchString(text) || strings.HasPrefix(text, "/") || around.Knows != nil && around.Knows(text)
}
