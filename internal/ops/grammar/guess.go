package grammar

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/text/prose"
)

// Guess is the command that a text probably means, although it is none.
type Guess struct {
	// Command only reads, and uses every word that has a meaning, so it may run at once.
	// It is "" if the text gets the Refusal instead, which offers what helps.
	Command string
	Refusal *model.Refusal
}

// Surroundings has the names that a guess may contain.
type Surroundings struct {
	Hosts, Schedules []string
	// Clusters has the ALS clusters.
	Clusters []string
	// Knows reports whether the cluster has a service, a waiting package or a database with a name. It may be nil.
	Knows func(name string) bool
	// LastUpdate returns the ID of the run that an undo takes back, or "". It may be nil.
	LastUpdate func() string
}

// GuessFrom returns what a text means that Parse has refused. It finds nothing if the text may be meant for a procedure, or if the
// refusal of the command with which it begins says more.
func GuessFrom(text string, c model.Catalogue, around Surroundings) (Guess, bool) {
	var p parser
	words, err := split(WithoutApostrophes(text))
	p.catalogue = c
	if g, found := p.guessMove(words, around); found {
		return g, true
	}

	if err == nil {
		words, err = p.takeClusters(words)
	}
	if err != nil || len(words) == 0 || hasLostName(words) {
		return Guess{}, false
	}

	if p.req.Dry = strings.EqualFold(words[0].text, ops.PlanCommand.Name) && len(words) > 1; p.req.Dry {
		words = words[1:]
	}

	for _, question := range []string{ops.HelpCommand.Name, "how do i", "how can i", "how to"} {
		if topic, isAsked := cutWords(words, strings.Fields(question)); isAsked && len(topic) > 0 {
			return p.guessTopic(topic, around)
		}
	}

	g, found := p.guess(words, around)
	if asksHelp(words) && (!isAmong(words[0].text, "df du free") ||
		strings.Contains(text, "--help")) { // In `df -h`, the option asks for no help.
		return p.guessTopic(words, around)
	}
	return g, found
}

// guessTopic returns the help on the command that some words mean.
func (p *parser) guessTopic(words []word, around Surroundings) (Guess, bool) {
	s := readSentence(words, around)
	topic := model.Request{Operation: ops.HelpCommand.Name, Cluster: p.req.Cluster}
	w, found := s.synonym(p.catalogue)
	op, _, _ := findByName(p.catalogue, asWords(w.commandIn(p.catalogue)))
	topic.Args = strings.Fields(op.Name)
	unused := s.besides(strings.Join([]string{fillers, doing, machines, updating, backingUp, w.words, w.answers, showing}, " "))

	switch {
	case !found && len(s.besides(fillers)) > 0:
		return Guess{}, false
	case w.advice != "" && onlyReads(op): // alsbot has no command for the wish.
		return p.fulfil(w, s, words, around)
	case len(unused) > 0 && (w.names == nowhere || onlyReads(op)):
		return refused(model.Offer("The nearest is %s.", model.Typed(topic.Command())), "There is no help on %q", s.spelled(unused[0]))
	}

	return Guess{Command: topic.Command()}, true
}

// IsMisread reports whether a request has words in the place of an ID or a topic, as `run backup` has. It could only fail.
func IsMisread(text string, r model.Request, c model.Catalogue) bool {
	op, _ := c.Find(r.Operation)
	switch {
	case op.Name == ops.HelpCommand.Name && len(r.Args) == 0: // Parse makes this of any unknown command with -h or --help.
		words := LooseWords(text)
		return len(words) > 1 && words[0] != ops.HelpCommand.Name && !strings.ContainsAny(words[0], "@-")
	case op.Definition != "" || len(r.Args) == 0:
		return false
	case op.Name == ops.HelpCommand.Name:
		_, unknown := Help(c, strings.Join(r.Args, " "))
		return unknown != nil
	}

	takesID := op.Name == "run" || op.Alias == "restore" && op.NeedsSources && len(r.Flags) == 0
	return takesID && r.Arg(0) != model.Latest && !model.IDPattern.MatchString(r.Arg(0))
}

func asWords(text string) (words []word) {
	for _, one := range strings.Fields(text) {
		words = append(words, word{text: one})
	}
	return words
}

// apostrophe matches one within a word, as in "what's". Parse takes it for a quotation mark.
var apostrophe = regexp.MustCompile(`(\pL)['’](\pL)`)

// WithoutApostrophes returns a text that can be split into words. The values of flags stay as they are.
func WithoutApostrophes(text string) string {
	beforeFlags, _, _ := strings.Cut(text, " --")
	return apostrophe.ReplaceAllString(beforeFlags, "$1$2") + text[len(beforeFlags):]
}

// LooseWords returns the words of any text in lower case, without punctuation.
func LooseWords(text string) (words []string) {
	for _, w := range strings.Fields(strings.ToLower(unmarked(text))) {
		words = append(words, strings.Trim(w, punctuation))
	}
	return words
}

// guess applies the first wish that fits some words.
func (p *parser) guess(words []word, around Surroundings) (Guess, bool) {
	if p.mayMeanProcedure(words) {
		return Guess{}, false
	}

	plural := slices.Concat([]word{{text: words[0].text + "s"}}, words[1:])
	if op, _, found := findByName(p.catalogue, plural); found && strings.Contains(op.Name, " ") && op.Definition == "" {
		return refused(p.corrections("Did you mean %s?", []string{op.Name}, plural), "There is no command %q", firstTwo(words))
	}

	s := readSentence(words, around)
	if len(s.words) == 0 && s.runID != "" {
		return p.fulfil(synonym{onHosts: "run", onALS: "run", names: asArgument}, s, words, around)
	}
	if w, found := s.synonym(p.catalogue); found {
		return p.fulfil(w, s, words, around)
	}
	return Guess{}, false
}

// synonym returns the first wish that fits the sentence, and that a catalogue has a command for.
func (s sentence) synonym(c model.Catalogue) (synonym, bool) {
	for _, w := range synonyms {
		lacksOne := slices.ContainsFunc(strings.Split(w.words, " + "), func(list string) bool { return !s.has(list) })
		// `disable nginx` and `continue RUN` are about no schedule, and `list users` is about no host.
		isAboutOther := w.names == asSchedule && !s.has(timers+" "+schedule) && (s.has(named) || s.runID != "") ||
			w.words == listing && s.has(named)
		// `install pending updates` has the words of a question, and is none.
		op, _, _ := findByName(c, asWords(w.commandIn(c)))
		if !lacksOne && !isAboutOther && op.Name != "" && (w.advice != "" || s.order() == "" || !onlyReads(op)) {
			return w, true
		}
	}

	return synonym{}, false
}

func onlyReads(op model.Operation) bool {
	return op.Effect(model.Request{Operation: op.Name}) == model.Read
}

func refused(next model.Advice, format string, args ...any) (Guess, bool) {
	return Guess{Refusal: &model.Refusal{Text: fmt.Sprintf(format, args...), Next: next}}, true
}

func (w synonym) commandIn(c model.Catalogue) string {
	if c.IsForHosts() {
		return w.onHosts
	}
	return w.onALS
}

// mayMeanProcedure reports whether some words begin like the name of a procedure, which no guess may take the place of.
func (p *parser) mayMeanProcedure(words []word) bool {
	meant := slices.Concat(meantCommands(p.catalogue, firstTwo(words)), meantCommands(p.catalogue, words[0].text))
	return slices.ContainsFunc(p.catalogue, func(op model.Operation) bool {
		return op.Definition != "" && (slices.Contains(meant, op.Name) || begins(words, op.Name))
	})
}

func begins(words []word, name string) bool {
	_, found := cutWords(words, strings.Fields(name))
	return found
}

// fulfil makes the command of a wish from a sentence. That runs only if it reads, and no word is left over.
func (p *parser) fulfil(w synonym, s sentence, typed []word, around Surroundings) (Guess, bool) {
	op, rest, found := findByName(p.catalogue, asWords(w.commandIn(p.catalogue)))
	if !found || op.Definition != "" { // A procedure may have replaced the operation, and no guess may lead to that.
		return Guess{}, false
	}

	names, unused := w.divide(s, onlyReads(op))
	if p.saysMore(typed, op, s, names) || w.names == asSeries && s.runID != "" { // No guess puts another backup in the place of an ID.
		return Guess{}, false
	}

	flags, foreign, isDry := flagsFor(op, s.flags)
	isDry = isDry || p.req.Dry
	if isDry && op.Builtin { // The button would do what was only to be tried.
		foreign = append(foreign, ops.PlanCommand.Name)
	}

	whole := parser{catalogue: p.catalogue, req: model.Request{Operation: op.Name, Cluster: p.req.Cluster, Dry: isDry && !op.Builtin}}
	arguments, unplaced := w.arguments(op, s, names, around)
	err := whole.rest(op, slices.Concat(rest, arguments, flags))
	no, _ := errors.AsType[*model.Refusal](err)
	if err != nil && (no == nil || !no.Lacks) || op.Name == "cancel" && len(unplaced) > 0 { // `stop nginx` is about no run.
		return Guess{}, false
	}

	unused = slices.Concat(unplaced, unused, s.lost, foreign)
	isSure := !slices.ContainsFunc(names, func(name string) bool { return !s.isName(name, w.names, around) })
	if err == nil && len(unused) == 0 && isSure && (whole.req.Dry && !w.doesMore && !s.has(negations) || onlyReads(op) && w.advice == "") {
		return Guess{Command: whole.req.Command()}, true
	}

	next := w.offer(s, whole.req, onlyReads(op) || whole.req.Dry, len(unused) == 0 || w.names == harmless && len(unused) == len(names))
	switch {
	case len(unused) == 0 || w.advice != "" && onlyReads(op):
		return refused(next, "Nothing started")
	case slices.Contains(s.hosts, unused[0]):
		return refused(next, "Nothing started, because alsbot can't limit that to %s", unused[0])
	}

	return refused(next, "Nothing started, because alsbot would have to ignore %q", s.spelled(unused[0]))
}

// divide returns the words that the wish doesn't account for: those that may be names, and those that ask for something else.
func (w synonym) divide(s sentence, reads bool) (names, unused []string) {
	used := []string{w.words, w.answers, idle, showing}
	if !reads {
		used = []string{w.words, w.answers, fillers, doing, "last latest only", exceptions, fixes, machines, updating, backingUp}
	}

	for _, text := range s.besides(strings.Join(used, " ")) {
		isOther := isAmong(text, later+" "+earlier+" "+negations) || clockTime.MatchString(text) || reads && isAmong(text, vocabulary())
		switch {
		case w.names == asSchedule && !isAmong(text, negations):
		case isOther:
			unused = append(unused, text)
		default:
			names = append(names, text)
		}
	}

	if w.names == asArgument && s.has(cron) && !slices.Contains(names, cron) {
		names = append(names, cron)
	}

	// In `patch the db server`, a word that is a filler elsewhere names some hosts.
	i := slices.IndexFunc(s.words, func(text string) bool { return isAmong(text, databases) })
	if i >= 0 && !reads && w.names != asSeries && w.names != harmless {
		unused = append(unused, s.words[i])
	}
	return names, unused
}

// flagsFor returns the typed flags that an operation has, with their values, and the names of the others. isDry is true if one asks for
// a plan, as it does in other tools.
func flagsFor(op model.Operation, typed []word) (flags []word, foreign []string, isDry bool) {
	keeps := true
	for _, w := range typed {
		isForPlan := false
		if name, _, _ := strings.Cut(w.text, "="); strings.HasPrefix(name, "--") && !w.quoted {
			_, unknown := findFlag(op, name)
			keeps = unknown == nil
			isForPlan = isAmong(name, "--dry-run --dryrun --simulate --check --plan --noop")
		}

		switch {
		case keeps:
			flags = append(flags, w)
		case isForPlan:
			isDry = true
		default:
			foreign = append(foreign, w.text)
		}
	}

	return flags, foreign, isDry
}

// saysMore reports whether the words begin with a command whose own refusal is of more use than the guess op with some names.
func (p *parser) saysMore(typed []word, op model.Operation, s sentence, names []string) bool {
	own, _, found := findByName(p.catalogue, typed)
	// A word that the table doesn't know may be a slip in a command's name, as in `pathc status`.
	isSlip := func(other model.Operation) bool {
		return strings.Contains(other.Name, " ") && prose.Nearest(firstTwo(typed), []string{other.Name}) != nil
	}
	beginsUnknown := slices.ContainsFunc(typed[:min(2, len(typed))], func(w word) bool { return slices.Contains(names, strings.ToLower(w.text)) })
	if !found && beginsUnknown && slices.ContainsFunc(slices.Concat(p.catalogue, ops.Operations), isSlip) {
		return true
	}

	// A command of the other kind of cluster is no guess if it has several words, or a first word that the table doesn't know.
	first := strings.ToLower(typed[0].text)
	beginsSo := func(other model.Operation) bool { return strings.HasPrefix(other.Name+" ", first+" ") }
	if !found && slices.Contains(names, first) && slices.ContainsFunc(ops.Operations, beginsSo) {
		return true
	}
	if other, _, exists := findByName(ops.Operations, typed); exists && strings.Contains(other.Name, " ") && other.Name != own.Name {
		return true
	}
	if !found {
		return false
	}
	if len(s.flags) > 0 || own.Name != op.Name && strings.Contains(own.Name, " ") { // Somebody who types that knows the command.
		return true
	}

	hasOwnChoices := len(own.Params) > 0 && len(own.Params[0].OneOf) > 0
	if hasOwnChoices && own.Name == op.Name {
		return len(s.besides(strings.Join([]string{own.Name, fillers, asking, earlier}, " "))) > 0
	}
	return len(names) > 0 && own.Name != op.Name
}

// arguments returns the words that give a command its names and hosts, and those that have no place there.
func (w synonym) arguments(op model.Operation, s sentence, names []string, around Surroundings) (words []word, unplaced []string) {
	add := func(texts ...string) {
		for _, text := range texts {
			words = append(words, word{text: text})
		}
	}

	takes := func(flag string) bool {
		return slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == flag })
	}
	isUndo := op.Name == "os undo"
	takesRun := isUndo || op.Builtin && len(op.Params) > 0 && op.Params[0].Name == "ID"
	if s.runID == "" && isUndo && around.LastUpdate != nil {
		s.runID = around.LastUpdate()
	}

	switch {
	case takesRun && s.runID != "":
		add(s.runID)
		add(names...)
	case takesRun:
		unplaced = names
	case w.names == asArgument:
		for _, name := range names {
			if cveID.MatchString(name) {
				add(strings.ToUpper(name))
			} else {
				add(s.spelled(name))
			}
		}
	case w.names == asSeries && takes(flagFile) && onlyPath(names) != "":
		add("--"+flagFile, s.spelled(onlyPath(names)))
	case w.names == asSeries && len(names) == 1 && takes("of"):
		add("--of", s.spelled(names[0]))
	case w.names == asSchedule && s.schedule != "":
		add(s.schedule)
	default:
		unplaced = names
	}

	if s.runID != "" && !takesRun {
		unplaced = append(unplaced, s.runID)
	}

	hostsFlag := model.FlagNode
	if s.has(exceptions) {
		hostsFlag = model.FlagSkip
	}

	if len(s.hosts) > 0 && takes(hostsFlag) {
		add("--"+hostsFlag, strings.Join(s.hosts, ","))
	} else {
		unplaced = append(unplaced, s.hosts...)
	}

	return words, unplaced
}

// offer returns the advice that names the command of a wish. It has a button only if the command does no more than was typed.
func (w synonym) offer(s sentence, req model.Request, reads, fits bool) model.Advice {
	command := model.Typed(req.Command())
	advice := w.advice
	if advice == "" && fits {
		advice = "Did you mean %s?"
	} else if advice == "" {
		advice = "The nearest is %s."
	}

	next := model.Advise(advice, command)
	isLater := s.has(later) || slices.ContainsFunc(s.words, clockTime.MatchString)
	switch {
	case reads:
		next = next.WithOffers(command)
	case w.names == asSeries && s.has(earlier) && req.Has(flagFile):
		list := model.Request{Operation: "backups", Cluster: req.Cluster, Flags: map[string][]string{"of": req.Flags[flagFile]}}
		next = model.Offer("To choose a backup, type %s.", model.Typed(list.Command())).
			And(model.Advise("Then put its ID in the place of latest in %s.", command))
	case w.names == asSeries && s.has(earlier):
		list := model.Request{Operation: "backups", Cluster: req.Cluster, Flags: req.Flags}
		if strings.HasPrefix(req.Flag("of"), "/") { // The path may be that of one file in a backup.
			delete(list.Flags, "of")
		}
		if len(list.Flags) == 0 {
			list.Flags = map[string][]string{"all": {""}}
		}
		next = model.Offer("To choose a backup, type %s. Then type `restore ID`.", model.Typed(list.Command()))
	case isLater && w.names != asSchedule:
		next = next.And(model.Advise("For a later time, add --at and the time."))
	case fits && !w.doesMore && !s.has(negations):
		next = next.WithOffers(command)
	}

	return next
}

// asRefusal returns a guess for callers that run nothing on a guess, such as the check of a schedule.
func (g Guess) asRefusal(typed string) error {
	if g.Refusal != nil {
		return model.Refuse(g.Refusal.Next, "there is no command %q", typed)
	}
	return model.Refuse(model.Offer("Did you mean %s?", model.Typed(g.Command)), "there is no command %q", typed)
}

// MayMean reports whether the bot would have an idea of a text that is no command, on either kind of cluster.
func MayMean(text string, c model.Catalogue) bool {
	_, onALS := GuessFrom(text, c, Surroundings{})
	_, onHosts := GuessFrom(text, c.For(model.HostsCluster), Surroundings{})
	return onALS || onHosts
}
