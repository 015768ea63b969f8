package grammar

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// Guess is the command that a text probably means, although it is none.
type Guess struct {
	// Command only reads, so it may run at once. It is "" if the text gets the Refusal instead, which offers what helps.
	Command string
	Refusal *model.Refusal
}

// Surroundings has the names that a guess may contain.
type Surroundings struct {
	Hosts, Schedules []string
	// LastUpdate returns the ID of the run that an undo takes back, or "". It may be nil.
	LastUpdate func() string
}

// GuessFrom returns what a text means that Parse has refused. It finds nothing if the text may be meant for a procedure, or if the
// refusal of the command with which it begins says more.
func GuessFrom(text string, c model.Catalogue, around Surroundings) (Guess, bool) {
	var p parser
	beforeFlags, _, _ := strings.Cut(text, " --") // The values of flags stay as they are.
	words, err := split(apostrophe.ReplaceAllString(beforeFlags, "$1$2") + text[len(beforeFlags):])
	if err == nil {
		words, err = p.takeClusters(words)
	}
	if err != nil || len(words) == 0 {
		return Guess{}, false
	}
	p.catalogue = c
	if p.req.Dry = strings.EqualFold(words[0].text, PlanCommand.Name) && len(words) > 1; p.req.Dry {
		words = words[1:]
	}
	for _, question := range []string{HelpCommand.Name, "how do i", "how can i", "how to"} {
		if topic, isAsked := cutWords(words, strings.Fields(question)); isAsked && len(topic) > 0 {
			return p.guessTopic(topic, around)
		}
	}
	g, found := p.guess(words, around)
	if asksHelp(words) && (g.Command == "" || strings.Contains(text, "--help")) { // In `df -h`, the option asks for no help.
		return p.guessTopic(words, around)
	}
	return g, found
}

// guessTopic returns the help on the command that some words mean.
func (p *parser) guessTopic(words []word, around Surroundings) (Guess, bool) {
	s := readSentence(words, around)
	topic := model.Request{Operation: HelpCommand.Name, Cluster: p.req.Cluster}
	if w, found := s.wish(p.catalogue); found {
		op, _, _ := findByName(p.catalogue, asWords(w.commandIn(p.catalogue)))
		topic.Args = strings.Fields(op.Name)
	} else if len(s.besides(fillers)) > 0 {
		return Guess{}, false
	}
	return Guess{Command: model.Command(topic)}, true
}

// IsMisread reports whether a request has words in the place of an ID or a topic, as `run backup` has. It could only fail.
func IsMisread(text string, r model.Request, c model.Catalogue) bool {
	op, _ := c.Find(r.Operation)
	switch {
	case op.Name == HelpCommand.Name && len(r.Args) == 0: // Parse makes this of any unknown command with -h or --help.
		words := LooseWords(text)
		return len(words) > 1 && words[0] != HelpCommand.Name && !strings.ContainsAny(words[0], "@-")
	case op.Definition != "" || len(r.Args) == 0:
		return false
	case op.Name == HelpCommand.Name:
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

// LooseWords returns the words of any text in lower case, without punctuation.
func LooseWords(text string) (words []string) {
	for _, w := range strings.Fields(strings.ToLower(unmarked(text))) {
		words = append(words, strings.Trim(w, punctuation))
	}
	return words
}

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
	// hasLostWords is true if a number or a short option was left out of words.
	hasLostWords bool
}

var (
	cveID     = regexp.MustCompile(`^cve-\d{4}-\d{4,}$`)
	address   = regexp.MustCompile(`^\d+(\.\d+){3}$`)
	likeHost  = regexp.MustCompile(`^\pL[\pL.-]*\d+$`)
	clockTime = regexp.MustCompile(`^\d+(:\d\d|[ap]m)`)
)

func readSentence(words []word, around Surroundings) (s sentence) {
	line := " "
	s.spellings = map[string]string{}
	for i, w := range words {
		if strings.HasPrefix(w.text, "--") && !w.quoted {
			s.flags = words[i:]
			break
		}
		switch {
		case w.text == "?":
			line += "? "
		case strings.HasPrefix(w.text, "-"): // Other tools have such options. Only the one of `apt upgrade -y` limits nothing.
			s.hasLostWords = s.hasLostWords || w.text != "-y"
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
		} else if model.IDPattern.MatchString(text) && strings.ContainsAny(text, digits) {
			s.runID = text
			continue
		} else if strings.Trim(text, digits) == "" { // A count, as in `tail -n 100`, is no name.
			s.hasLostWords = true
			continue
		}
		s.words = append(s.words, text)
	}
	return s
}

// isAmong reports whether a list has a word, or its singular.
func isAmong(text, list string) bool {
	return strings.Contains(" "+list+" ", " "+text+" ") || len(text) > 2 && strings.Contains(" "+list+" ", " "+strings.TrimSuffix(text, "s")+" ")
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
	all := []string{fillers, earlier, later, negations, doing}
	for _, w := range wishes {
		all = append(all, w.words)
	}
	return strings.Join(all, " ")
})

// spelled returns a word of the sentence as it was typed.
func (s sentence) spelled(text string) string { return cmp.Or(s.spellings[text], text) }

// besides returns the words that aren't in a list.
func (s sentence) besides(list string) []string {
	return slices.DeleteFunc(slices.Clone(s.words), func(text string) bool { return text == host || isAmong(text, list) })
}

// guess applies the first wish that fits some words.
func (p *parser) guess(words []word, around Surroundings) (Guess, bool) {
	if p.mayMeanProcedure(words) {
		return Guess{}, false
	}
	s := readSentence(words, around)
	if len(s.words) == 0 && s.runID != "" {
		return p.fulfil(wish{onHosts: "run", onALS: "run", names: asArgument}, s, words, around)
	}
	if w, found := s.wish(p.catalogue); found {
		return p.fulfil(w, s, words, around)
	}
	return Guess{}, false
}

// wish returns the first wish that fits the sentence, and that a catalogue has a command for.
func (s sentence) wish(c model.Catalogue) (wish, bool) {
	for _, w := range wishes {
		lacksOne := slices.ContainsFunc(strings.Split(w.words, " + "), func(list string) bool { return !s.has(list) })
		// `disable nginx` and `continue RUN` are about no schedule.
		isAboutOther := w.names == asSchedule && !s.has(timers+" "+schedule) && (s.has(named) || s.runID != "")
		if !lacksOne && !isAboutOther && w.commandIn(c) != "" {
			return w, true
		}
	}
	return wish{}, false
}

func (w wish) commandIn(c model.Catalogue) string {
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

// fulfil makes the command of a wish from a sentence.
func (p *parser) fulfil(w wish, s sentence, typed []word, around Surroundings) (Guess, bool) {
	op, rest, found := findByName(p.catalogue, asWords(w.commandIn(p.catalogue)))
	if !found || op.Definition != "" { // A procedure may have replaced the operation, and no guess may lead to that.
		return Guess{}, false
	}
	reads := op.Effect(model.Request{Operation: op.Name}) == model.Read
	// A read loses nothing with a word of another wish. For a change, any such word may be a name.
	names := s.besides(vocabulary())
	if !reads {
		names = s.besides(strings.Join([]string{w.words, fillers, doing, later, earlier, negations, "last latest", fixes, machines, updating,
			backingUp}, " "))
		names = slices.DeleteFunc(names, clockTime.MatchString)
	}
	if w.names == asSchedule {
		names = nil
	} else if w.names == asArgument && s.has(cron) && !slices.Contains(names, cron) {
		names = append(names, cron)
	}
	if p.saysMore(typed, op, s, names) || w.names == asSeries && s.runID != "" { // No guess puts another backup in the place of an ID.
		return Guess{}, false
	}
	if i := slices.IndexFunc(names, likeHost.MatchString); i >= 0 && op.Name == "status" && len(around.Hosts) > 0 {
		return Guess{Refusal: &model.Refusal{Text: "There is no host " + model.Code(s.spelled(names[i])),
			Next: model.Offer("To see how all hosts are, type %s.", model.Typed(model.Command(model.Request{Operation: op.Name,
				Cluster: p.req.Cluster})))}}, true
	}
	flags, isDry, knowsAll := flagsFor(op, s.flags)
	lacksPlan := op.Builtin && (isDry || p.req.Dry) // The button would do what was only to be tried.
	knowsAll = knowsAll && !s.hasLostWords && !lacksPlan
	isDry = (isDry || p.req.Dry) && !op.Builtin
	reads = reads || isDry
	whole := parser{catalogue: p.catalogue, req: model.Request{Operation: op.Name, Cluster: p.req.Cluster, Dry: isDry}}
	arguments, fits := w.arguments(op, s, names, around)
	err := whole.rest(op, slices.Concat(rest, arguments, flags))
	no, _ := errors.AsType[*model.Refusal](err)
	isComplete, mayAsk := err == nil, no != nil && no.Lacks
	switch {
	case (isDry || reads && w.advice == "") && isComplete:
		return Guess{Command: model.Command(whole.req)}, true
	// The further words are no names after all. Behind the command's own name, they are wrong arguments.
	case reads && !isDry && !isComplete && !mayAsk && len(arguments) > 0 && len(s.flags) == 0 && !begins(typed, op.Name):
		return p.fulfil(wish{words: w.words, onHosts: w.onHosts, onALS: w.onALS, advice: w.advice}, sentence{}, typed, around)
	case !isComplete && !mayAsk, op.Builtin && !fits: // `stop nginx` is about no run.
		return Guess{}, false
	}
	return Guess{Refusal: w.offer(s, whole.req, reads, fits && knowsAll && !w.doesMore)}, true
}

// flagsFor returns the typed flags that an operation has, with their values. isDry is true if another one asks for a plan, as it
// does in other tools. knowsAll is false if a flag was left out otherwise.
func flagsFor(op model.Operation, typed []word) (flags []word, isDry, knowsAll bool) {
	knowsAll = true
	keeps := true
	for _, w := range typed {
		if name, _, _ := strings.Cut(w.text, "="); strings.HasPrefix(name, "--") && !w.quoted {
			_, unknown := findFlag(op, name)
			keeps = unknown == nil
			asksForPlan := !keeps && isAmong(name, "--dry-run --dryrun --simulate --check --plan --noop")
			isDry = isDry || asksForPlan
			knowsAll = knowsAll && (keeps || asksForPlan)
		}
		if keeps {
			flags = append(flags, w)
		}
	}
	return flags, isDry, knowsAll
}

// saysMore reports whether the words begin with a command whose own refusal is of more use than the guess op with some names.
func (p *parser) saysMore(typed []word, op model.Operation, s sentence, names []string) bool {
	own, _, found := findByName(p.catalogue, typed)
	// A word that the table doesn't know may be a slip in a command's name, as in `pathc status`.
	isSlip := func(other model.Operation) bool {
		return strings.Contains(other.Name, " ") && prose.Nearest(firstTwo(typed), []string{other.Name}) != nil
	}
	beginsUnknown := slices.ContainsFunc(typed[:min(2, len(typed))], func(w word) bool { return slices.Contains(names, strings.ToLower(w.text)) })
	if !found && beginsUnknown && slices.ContainsFunc(slices.Concat(p.catalogue, model.Registered()), isSlip) {
		return true
	}
	// A command of the other kind of cluster is no guess if it has several words, or a first word that the table doesn't know.
	first := strings.ToLower(typed[0].text)
	beginsSo := func(other model.Operation) bool { return strings.HasPrefix(other.Name+" ", first+" ") }
	if !found && slices.Contains(names, first) && slices.ContainsFunc(model.Registered(), beginsSo) {
		return true
	}
	if other, _, exists := findByName(model.Registered(), typed); exists && strings.Contains(other.Name, " ") && other.Name != own.Name {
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

// arguments returns the words that give a command its names and hosts. fits is false if something that was typed has no place there.
func (w wish) arguments(op model.Operation, s sentence, names []string, around Surroundings) (words []word, fits bool) {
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
	fits = true
	switch {
	case takesRun && s.runID != "":
		add(s.runID)
		add(names...)
	case takesRun:
		fits = len(names) == 0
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
		fits = len(names) == 0 || w.names == harmless
	}
	hostsFlag := model.FlagNode
	if s.has(exceptions) {
		hostsFlag = model.FlagSkip
	}
	if len(s.hosts) > 0 && takes(hostsFlag) {
		add("--"+hostsFlag, strings.Join(s.hosts, ","))
	} else if len(s.hosts) > 0 && !op.Builtin {
		fits = false
	}
	// In `patch the db server`, a word that is a filler elsewhere names some hosts.
	return words, fits && (w.names == asSeries || w.names == harmless || !s.has(databases))
}

// offer returns the refusal that names the command of a wish. It has a button only if the command does no more than was typed.
func (w wish) offer(s sentence, req model.Request, reads, fits bool) *model.Refusal {
	command := model.Typed(model.Command(req))
	advice := w.advice
	if advice == "" {
		advice = "Did you mean %s?"
	}
	next := model.Advise(advice, command)
	isLater := s.has(later) || slices.ContainsFunc(s.words, clockTime.MatchString)
	limitsTime := w.names != asSchedule && s.has(earlier)
	switch {
	case w.names == asSeries && s.has(earlier) && req.Has(flagFile):
		list := model.Request{Operation: "backups", Cluster: req.Cluster, Flags: map[string][]string{"of": req.Flags[flagFile]}}
		next = model.Offer("To choose a backup, type %s.", model.Typed(model.Command(list))).
			And(model.Advise("Then put its ID in the place of latest in %s.", command))
	case w.names == asSeries && s.has(earlier):
		list := model.Request{Operation: "backups", Cluster: req.Cluster, Flags: req.Flags}
		if strings.HasPrefix(req.Flag("of"), "/") { // The path may be that of one file in a backup.
			delete(list.Flags, "of")
		}
		if len(list.Flags) == 0 {
			list.Flags = map[string][]string{"all": {""}}
		}
		next = model.Offer("To choose a backup, type %s. Then type `restore ID`.", model.Typed(model.Command(list)))
	case reads:
		next = next.WithOffers(command)
	case isLater && w.names != asSchedule:
		next = next.And(model.Advise("For a later time, add --at and the time."))
	case fits && !limitsTime && !s.has(negations):
		next = next.WithOffers(command)
	}
	return &model.Refusal{Text: "Nothing started", Next: next}
}

// asRefusal returns a guess for callers that run nothing on a guess, such as the check of a schedule.
func (g Guess) asRefusal(typed string) error {
	if g.Refusal != nil {
		return model.Refuse(g.Refusal.Next, "there is no command %q", typed)
	}
	return model.Refuse(model.Offer("Did you mean %s?", model.Typed(g.Command)), "there is no command %q", typed)
}
