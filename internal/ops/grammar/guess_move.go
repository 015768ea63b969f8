package grammar

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// guessMove recognizes a request to move an ALS cluster, such as `migrate from old to new`, and returns false for other words. It starts
// nothing, and answers with the command that restores the old cluster's backup on the new one. No other guess names two clusters.
func (p *parser) guessMove(words []word, around Surroundings) (Guess, bool) {
	if _, _, isCommand := findByName(p.catalogue, words); isCommand {
		return Guess{}, false
	}

	// Sort the words. A cluster is unmarked if no word such as "from" or "to" precedes it.
	var from, to, previous string
	var unmarkedClusters, otherWords []string
	for _, w := range words {
		text := strings.Trim(strings.ToLower(w.text), "@-"+punctuation)
		switch {
		case !slices.Contains(around.Clusters, text):
			otherWords = append(otherWords, text)
		case previous == "from" && from == "":
			from = text
		case isAmong(previous, "to into onto") && to == "":
			to = text
		default:
			unmarkedClusters = append(unmarkedClusters, text)
		}

		previous = text
	}

	// The order of two names alone isn't enough for a button that wipes one of the clusters.
	hasDirection := from != "" || to != ""
	if from == "" && len(unmarkedClusters) > 0 {
		from, unmarkedClusters = unmarkedClusters[0], unmarkedClusters[1:]
	}
	if to == "" && len(unmarkedClusters) > 0 {
		to, unmarkedClusters = unmarkedClusters[0], unmarkedClusters[1:]
	}

	const moving = "migrate migration move clone copy"
	s := sentence{words: otherWords}
	hasBoth := from != "" && to != "" && from != to
	speaksOfALSCluster := !p.catalogue.IsForHosts() && s.hasAny("migrate migration cluster")
	isMove := s.hasAny(moving) && (hasBoth || speaksOfALSCluster)
	if !isMove {
		return Guess{}, false
	}
	if p.mayMeanProcedure(words) || hasLostName(words) {
		return Guess{}, false
	}

	command := model.Typed("import cluster latest --from " + cmp.Or(from, "OLD") + " @" + cmp.Or(to, "NEW"))
	next := model.Advise(
		"A move wipes the new cluster, and restores the old one's last backup there. Take that backup, and then type %s.", command)

	// The command gets a button only if the text names both clusters and the direction, and says nothing else that matters.
	usesAllWords := len(unmarkedClusters) == 0 && len(s.wordsExcept(idle+" from into onto cluster "+moving)) == 0
	if hasBoth && hasDirection && usesAllWords {
		next = next.WithOffers(command)
	}

	return refused(next, "Nothing started")
}
