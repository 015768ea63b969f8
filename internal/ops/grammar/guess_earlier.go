package grammar

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/text/when"
)

// This file answers a restore that names a time without --before, such as `restore yesterday`.

const restoring = "restore recover undelete"

// guessEarlier recognizes a restore from a time in the past, and returns false for other words. It starts nothing, and offers the command
// with --before. The backups of a day belong to that day, so for "yesterday" that command has the beginning of today.
func (p *parser) guessEarlier(words []word, around Surroundings) (Guess, bool) {
	op, isKnown := findByAlias(p.catalogue, "restore")
	s := readSentence(words, around)
	asksForRestore := s.hasAny(restoring) && !s.isQuestion() && !s.hasAny(negations+" test try verify check list show history")
	if !isKnown || !asksForRestore || s.runID != "" {
		return Guess{}, false
	}

	before, rest, found := takeEarlierTime(words[:len(words)-len(s.flags)], around)
	if !found {
		return Guess{}, false
	}

	s = readSentence(slices.Concat(rest, s.flags), around)
	syn := synonym{words: restoring, answers: "version state was as back cluster", names: asSeries}
	names, unused := syn.leftoverWords(s, false, around)
	arguments, unplaced := syn.arguments(op, s, names, around)
	flags, foreignFlags, isDry := flagsFor(op, s.flags)

	guessed := parser{catalogue: p.catalogue, req: model.Request{Operation: op.Name, Cluster: p.req.Cluster, Dry: p.req.Dry || isDry}}
	chosen := []word{{text: model.Latest}, {text: "--" + model.FlagBefore}, {text: before, quoted: true, hasQuotes: true}}
	if err := guessed.readArgsAndFlags(op, slices.Concat(chosen, arguments, flags)); err != nil {
		return Guess{}, false
	}

	command := model.Typed(guessed.req.Command())
	next := model.Advise("For the last backup before %s, type %s.", before, command)
	if ignored := slices.Concat(unplaced, unused, s.dropped, foreignFlags); len(ignored) > 0 {
		return refused(next, "Nothing started, because alsbot would have to ignore %q", s.spelled(ignored[0]))
	}

	// A word that names no known database gets no button for a restore of that database.
	if find := offerFind(op, guessed.req, s, names, around); !find.Empty() {
		return refused(find.And(model.Advise("If it is a database, type %s.", command)), "Nothing started")
	}
	return refused(next.WithOffers(command), "Nothing started")
}

// takeEarlierTime finds the longest run of words that is a time in the past. It returns the value for --before that includes the backups
// of that time, and the other words. After the word "before", the time itself is the value.
func takeEarlierTime(words []word, around Surroundings) (before string, rest []word, found bool) {
	now := around.Now
	if now.IsZero() {
		now = time.Unix(0, 0).UTC().AddDate(100, 0, 0) // The caller only asks whether there is a guess.
	}

	const maxWordsInTime = 5
	for length := min(len(words), maxWordsInTime); length > 0; length-- {
		for start := 0; start+length <= len(words); start++ {
			text, isTime := textOfTime(words[start:start+length], around)
			if !isTime {
				continue
			}

			read, first := when.Through, start
			if start > 0 && strings.EqualFold(words[start-1].text, model.FlagBefore) {
				read, first = when.From, start-1
			}
			if end, err := read(text, now); err == nil && !end.After(now) {
				return shortTime(end), slices.Concat(words[:first], words[start+length:]), true
			}
		}
	}

	return "", nil, false
}

// textOfTime joins some words to the text of a time. isTime is false if they may rather be a name, such as a database called "sat".
func textOfTime(words []word, around Surroundings) (text string, isTime bool) {
	var texts []string
	for _, w := range words {
		plain := strings.Trim(w.text, punctuation)
		if isAmong(strings.ToLower(plain), "yesterday monday tuesday wednesday thursday friday saturday sunday") {
			plain = strings.TrimSuffix(strings.ToLower(plain), "s") // The apostrophe of "yesterday's" is gone by now.
		}
		texts = append(texts, plain)
	}

	text = strings.Join(texts, " ")
	isNumber := strings.Trim(text, digits) == ""
	isKnownName := around.Knows != nil && around.Knows(text)
	return text, !isNumber && !isKnownName && !slices.Contains(around.Hosts, text)
}

// shortTime writes a time for a command: as a date if it is the beginning of a day, and otherwise in full.
func shortTime(t time.Time) string {
	if hour, minute, second := t.Clock(); hour+minute+second == 0 {
		return t.Format(time.DateOnly)
	}
	return when.Full(t)
}

// offerFind offers to search the backups, if a guessed restore takes a word for a database although alsbot knows no such database.
// The word is then probably a part of a file's name. Otherwise the advice is empty.
func offerFind(op model.Operation, guessed model.Request, s sentence, names []string, around Surroundings) model.Advice {
	takesWordForSeries := takesFlag(op, flagFile) && len(names) == 1 && guessed.Has(archives.FlagOf)
	if !takesWordForSeries || s.isName(names[0], asSeries, around) {
		return model.Advice{}
	}
	return model.OfferTo("find a file with that name", archives.FindCommand(guessed.Cluster, s.spelled(names[0])))
}
