package grammar

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// guessMove answers the wish to move an ALS cluster, which is the only one with two clusters.
func (p *parser) guessMove(words []word, around Surroundings) (Guess, bool) {
	if _, _, isCommand := findByName(p.catalogue, words); isCommand {
		return Guess{}, false
	}

	var from, to, before string
	var unmarked, others []string
	for _, w := range words {
		text := strings.Trim(strings.ToLower(w.text), "@-"+punctuation)
		switch {
		case !slices.Contains(around.Clusters, text):
			others = append(others, text)
		case before == "from" && from == "":
			from = text
		case isAmong(before, "to into onto") && to == "":
			to = text
		default:
			unmarked = append(unmarked, text)
		}

		before = text
	}

	hasDirection := from+to != "" // The order of two names is too little for a button that wipes one of them.
	for _, end := range []*string{&from, &to} {
		if *end == "" && len(unmarked) > 0 {
			*end, unmarked = unmarked[0], unmarked[1:]
		}
	}

	s := sentence{words: others}
	const moving = "migrate migration move clone copy"
	hasBoth := from != "" && to != "" && from != to
	if !s.has(moving) || !hasBoth && (p.catalogue.IsForHosts() || !s.has("migrate migration cluster")) ||
		p.mayMeanProcedure(words) || hasLostName(words) {
		return Guess{}, false
	}

	command := model.Typed("import cluster latest --from " + cmp.Or(from, "OLD") + " @" + cmp.Or(to, "NEW"))
	next := model.Advise("A move wipes the new cluster, and restores the old one's last backup there. Take that backup, and then type %s.", command)
	if hasBoth && hasDirection && len(unmarked)+len(s.besides(idle+" from into onto cluster "+moving)) == 0 {
		next = next.WithOffers(command)
	}

	return refused(next, "Nothing started")
}
