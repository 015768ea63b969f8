package grammar

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/text/prose"
)

// Guess is the command that a text probably means, although the text is no valid command.
type Guess struct {
	// Command only reads, and uses every word that has a meaning, so it may run at once.
	// It is "" if the text is answered with Refusal instead, which offers a command that helps.
	Command string
	Refusal *model.Refusal
}

// Surroundings contains the names that a guess may use.
type Surroundings struct {
	Hosts, Schedules []string
	// Clusters contains the ALS clusters.
	Clusters []string
	// Now is the present time in the cluster's time zone. It may be zero if the caller only asks whether there is a guess.
	Now time.Time
	// Knows reports whether the cluster has a service, a pending package or a database with a name. It may be nil.
	Knows func(name string) bool
	// LastUpdate returns the ID of the run that the named undo, such as `os undo`, takes back, or "". It may be nil.
	LastUpdate func(undo string) string
}

// GuessFrom guesses what a person meant by a text that Parse refused, such as `os status` for "what updates are pending". around contains
// the names that the text may use, such as those of hosts. It returns false if it has no guess, or if the text may be meant for a
// procedure. It also returns false if the text begins with a command whose own refusal helps more than a guess.
func GuessFrom(text string, c model.Catalogue, around Surroundings) (Guess, bool) {
	p := parser{catalogue: c}
	words, err := split(WithoutApostrophes(text))

	// A request to move a cluster, such as `migrate from old to new`, comes first. It names two clusters, which takeClusters refuses.
	if guess, found := p.guessMove(words, around); found {
		return guess, true
	}
	if err != nil {
		return Guess{}, false
	}

	words, err = p.takeClusters(words)
	if err != nil {
		return Guess{}, false
	}
	if len(words) == 0 || hasLostName(words) {
		return Guess{}, false
	}

	p.req.Dry = strings.EqualFold(words[0].text, ops.PlanCommand.Name) && len(words) > 1
	if p.req.Dry {
		words = words[1:]
	}

	for _, question := range []string{ops.HelpCommand.Name, "how do i", "how can i", "how to"} {
		if topic, isAsked := cutWords(words, strings.Fields(question)); isAsked && len(topic) > 0 {
			return p.guessTopic(topic, around)
		}
	}

	// In `df -h`, the option doesn't ask for help.
	isOptionOfTool := isAmong(words[0].text, "df du free") && !strings.Contains(text, "--help")
	if asksHelp(words) && !isOptionOfTool {
		return p.guessTopic(words, around)
	}

	return p.guess(words, around)
}

// guessTopic guesses which command some words ask for help on, and returns the `help` command for it. For example, the last word of
// "how do i reboot" leads to `help os reboot`. It returns false if the words have a meaning, but match nothing in the table of synonyms.
func (p *parser) guessTopic(words []word, around Surroundings) (Guess, bool) {
	s := readSentence(words, around)
	syn, found := s.firstSynonym(p.catalogue)
	if !found && len(s.wordsExcept(fillers)) > 0 {
		return Guess{}, false
	}

	// An entry with advice and a command that only reads stands for something that alsbot can't do, such as "deploy".
	// The advice explains that, and so takes the place of the help.
	op, _, _ := findByName(p.catalogue, asWords(syn.commandIn(p.catalogue)))
	if syn.advice != "" && onlyReads(op) {
		return p.applySynonym(syn, s, words, around)
	}

	help := model.Request{Operation: ops.HelpCommand.Name, Cluster: p.req.Cluster, Args: strings.Fields(op.Name)}
	known := []string{fillers, doing, machines, updating, backingUp, syn.words, syn.answers, showing}
	unused := s.wordsExcept(strings.Join(known, " "))

	// Help that ignores a word is only offered. But if the command is a change that takes names, such as packages, the word may be a name.
	if len(unused) > 0 && (syn.names == nowhere || onlyReads(op)) {
		return refused(model.Offer("The nearest is %s.", model.Typed(help.Command())), "There is no help on %q", s.spelled(unused[0]))
	}

	return Guess{Command: help.Command()}, true
}

// IsMisread reports whether Parse accepted a text as the request r, but took ordinary words for an ID or a help topic, as in
// `run backup`. Such a request could only fail.
func IsMisread(text string, r model.Request, c model.Catalogue) bool {
	op, _ := c.Find(r.Operation)
	switch {
	case op.Name == ops.HelpCommand.Name && len(r.Args) == 0: // Parse returns a bare `help` for any unknown command with -h or --help.
		words := LooseWords(text)
		if len(words) <= 1 {
			return false
		}
		return words[0] != ops.HelpCommand.Name && !strings.ContainsAny(words[0], "@-")
	// A procedure of the config is never misread, and neither is a command without arguments.
	case op.Definition != "" || len(r.Args) == 0:
		return false
	case op.Name == ops.HelpCommand.Name:
		_, err := Help(c, strings.Join(r.Args, " "))
		return err != nil
	}

	isRestoreOnHosts := op.Alias == "restore" && op.NeedsSources
	takesID := op.Name == "run" || op.Name == "undo" || isRestoreOnHosts
	return takesID && !isLatestOrID(r.Arg(0))
}

// asWords splits a text at its blanks into unquoted words.
func asWords(text string) (words []word) {
	for _, field := range strings.Fields(text) {
		words = append(words, word{text: field})
	}
	return words
}

// apostrophe matches an apostrophe within a word, as in "what's". Parse takes it for a quotation mark.
var apostrophe = regexp.MustCompile(`(\pL)['’](\pL)`)

// WithoutApostrophes removes the apostrophes within words, so that the text can be split without an error about an open quotation.
// Everything from the first flag on stays as it is.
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

// guess guesses which command some words mean, and returns false if it finds none. It tries the plural of the first word, then a bare ID
// of a run, and then the table of synonyms, which maps everyday words to commands. words must not be empty.
func (p *parser) guess(words []word, around Surroundings) (Guess, bool) {
	if p.mayMeanProcedure(words) {
		return Guess{}, false
	}

	// For example, `backup verify` means `backups verify`.
	plural := slices.Concat([]word{{text: words[0].text + "s"}}, words[1:])
	op, _, found := findByName(p.catalogue, plural)
	isBuiltInSubcommand := found && strings.Contains(op.Name, " ") && op.Definition == ""
	if isBuiltInSubcommand {
		return refused(p.corrections("Did you mean %s?", []string{op.Name}, plural), "There is no command %q", firstTwo(words))
	}

	if guess, found := p.guessEarlier(words, around); found {
		return guess, true
	}

	s := readSentence(words, around)
	if len(s.words) == 0 && s.runID != "" {
		showRun := synonym{onHosts: "run", onALS: "run", names: asArgument}
		return p.applySynonym(showRun, s, words, around)
	}
	if syn, found := s.firstSynonym(p.catalogue); found {
		return p.applySynonym(syn, s, words, around)
	}

	return Guess{}, false
}

// firstSynonym looks a typed sentence up in the table that maps everyday words to commands, such as "rollback" to `os undo`.
// It returns the first entry that matches the sentence, and whose command is in the catalogue.
func (s sentence) firstSynonym(c model.Catalogue) (synonym, bool) {
	for _, syn := range synonyms {
		if !s.matches(syn) {
			continue
		}

		op, _, _ := findByName(c, asWords(syn.commandIn(c)))
		if op.Name == "" {
			continue
		}

		// `install pending updates` contains the words of a question, but asks for a change. A command that only reads is no answer.
		onlyAnswersQuestion := syn.advice == "" && onlyReads(op)
		if onlyAnswersQuestion && s.changeVerb() != "" {
			continue
		}

		return syn, true
	}

	return synonym{}, false
}

// matches reports whether a typed sentence fits an entry of the table of synonyms, and isn't about something else. The sentence must
// contain a word of each of the entry's lists. For "failed failure + what whats", the sentence "what failed" does.
func (s sentence) matches(syn synonym) bool {
	for list := range strings.SplitSeq(syn.words, " + ") {
		if !s.hasAny(list) {
			return false
		}
	}

	if syn.alone && s.saysMoreThan(syn.words+" "+syn.answers) {
		return false
	}

	// `disable nginx` and `continue RUN` aren't about a schedule. The list named matches a host, or any word that the table doesn't know.
	lacksSchedule := syn.names == asSchedule && !s.hasAny(timers+" "+schedule)
	if lacksSchedule && (s.hasAny(named) || s.runID != "") {
		return false
	}

	// `list users` isn't about hosts.
	listsSomethingElse := syn.words == listing && s.hasAny(named)
	return !listsSomethingElse
}

// saysMoreThan reports whether a sentence has a host, a flag, or a word of meaning that isn't in a list.
func (s sentence) saysMoreThan(list string) bool {
	return len(s.hosts) > 0 || len(s.flags) > 0 || len(s.wordsExcept(list+" "+idle)) > 0
}

// onlyReads reports whether an operation without flags changes nothing.
func onlyReads(op model.Operation) bool {
	return op.Effect(model.Request{Operation: op.Name}) == model.Read
}

// refused returns a guess that runs nothing, and answers with a refusal and the advice next. The second result is always true.
func refused(next model.Advice, format string, args ...any) (Guess, bool) {
	return Guess{Refusal: &model.Refusal{Text: fmt.Sprintf(format, args...), Next: next}}, true
}

// commandIn returns the synonym's command for the catalogue's kind of cluster, or "" if it has none there.
func (syn synonym) commandIn(c model.Catalogue) string {
	if c.IsForHosts() {
		return syn.onHosts
	}
	return syn.onALS
}

// mayMeanProcedure reports whether some words begin with the name of a procedure, which is a command that the team defined in the config.
// A similar name counts too. Callers then make no guess, because no guess may take the place of a procedure.
func (p *parser) mayMeanProcedure(words []word) bool {
	similar := slices.Concat(meantCommands(p.catalogue, firstTwo(words)), meantCommands(p.catalogue, words[0].text))
	return slices.ContainsFunc(p.catalogue, func(op model.Operation) bool {
		isProcedure := op.Definition != ""
		return isProcedure && (slices.Contains(similar, op.Name) || beginsWithName(words, op.Name))
	})
}

func beginsWithName(words []word, name string) bool {
	_, found := cutWords(words, strings.Fields(name))
	return found
}

// applySynonym builds a command for a text that is no command, such as `logs nginx` for "show the log of nginx". syn is the matching entry
// of the table of synonyms, and s is the sentence that was read from the words typed. The command runs at once only if it changes nothing,
// and no word is left over. Otherwise the guess is a refusal that names the command. It returns false if it is better not to guess.
func (p *parser) applySynonym(syn synonym, s sentence, typed []word, around Surroundings) (Guess, bool) {
	op, rest, found := findByName(p.catalogue, asWords(syn.commandIn(p.catalogue)))
	if !found || op.Definition != "" { // A procedure may have replaced the operation, and no guess may lead to a procedure.
		return Guess{}, false
	}

	reads := onlyReads(op)
	names, unused := syn.leftoverWords(s, reads, around)
	// With asSeries, the command takes the name of backed-up data, such as a database, and finds the backups by itself.
	namesOneBackup := syn.names == asSeries && s.runID != "" // No guess may put another backup in the place of a typed ID.
	if p.refusalHelpsMore(typed, op, s, names) || namesOneBackup {
		return Guess{}, false
	}

	flags, foreignFlags, asksForPlan := flagsFor(op, s.flags)
	isDry := asksForPlan || p.req.Dry
	if isDry && op.Builtin { // Such a command has no plan, so its button would do what the person only wanted to try.
		foreignFlags = append(foreignFlags, ops.PlanCommand.Name)
	}

	// Parse the guessed command. A missing argument is tolerated, because the command can still be offered.
	guessed := parser{catalogue: p.catalogue, req: model.Request{Operation: op.Name, Cluster: p.req.Cluster, Dry: isDry && !op.Builtin}}
	arguments, unplaced := syn.arguments(op, s, names, around)
	err := guessed.readArgsAndFlags(op, slices.Concat(rest, arguments, flags))
	if err != nil && !lacksArgument(err) {
		return Guess{}, false
	}
	if guessed.refusePartOfName() != nil { // The parser's own refusal offers the search.
		return Guess{}, false
	}
	if op.Name == "cancel" && len(unplaced) > 0 { // `stop nginx` isn't about a run.
		return Guess{}, false
	}

	// The command may run at once if every word is understood, and if it is a dry run of just what was typed, or only reads.
	unused = slices.Concat(unplaced, unused, s.dropped, foreignFlags)
	hasUnsureName := slices.ContainsFunc(names, func(name string) bool { return !s.isName(name, syn.names, around) })
	isUnderstood := err == nil && len(unused) == 0 && !hasUnsureName
	isExactPlan := guessed.req.Dry && !syn.doesMore && !s.hasAny(negations)
	isPlainRead := reads && syn.advice == ""
	if isUnderstood && (isExactPlan || isPlainRead) {
		return Guess{Command: guessed.req.Command()}, true
	}

	// Otherwise nothing starts. The answer names the command, and the first word that it would ignore.
	changesNothing := reads || guessed.req.Dry
	ignoresOnlyHarmlessNames := syn.names == harmless && len(unused) == len(names)
	fits := len(unused) == 0 || ignoresOnlyHarmlessNames
	next := syn.offer(s, guessed.req, changesNothing, fits)
	if _, canFind := p.catalogue.Find(archives.FindFiles); canFind { // A cluster without sources can restore, but has nothing to search.
		next = offerFind(op, guessed.req, s, names, around).And(next)
	}

	adviceExplainsAll := syn.advice != "" && reads
	switch {
	case len(unused) == 0 || adviceExplainsAll:
		return refused(next, "Nothing started")
	case slices.Contains(s.hosts, unused[0]):
		return refused(next, "Nothing started, because alsbot can't limit that to %s", unused[0])
	}

	return refused(next, "Nothing started, because alsbot would have to ignore %q", s.spelled(unused[0]))
}

// lacksArgument reports whether an error of the parser says that a command lacks an argument.
func lacksArgument(err error) bool {
	refusal, _ := errors.AsType[*model.Refusal](err)
	return refusal != nil && refusal.Lacks
}

// leftoverWords returns the words of a typed sentence that its entry in the table of synonyms doesn't explain. In "restart nginx tomorrow",
// names contains "nginx", because such a word may name a package, a service or a database. unused contains "tomorrow", because it asks for
// something that the command doesn't do, as an exception would too. reads is true if the command only reads.
func (syn synonym) leftoverWords(s sentence, reads bool, around Surroundings) (names, unused []string) {
	accounted := []string{syn.words, syn.answers, idle, showing}
	if !reads {
		accounted = []string{syn.words, syn.answers, fillers, doing, "last latest only", exceptions, fixes, machines, updating, backingUp}
	}

	namesCVE := slices.ContainsFunc(s.words, cveID.MatchString)
	for _, text := range s.wordsExcept(strings.Join(accounted, " ")) {
		// For a command on a schedule, only a negation matters.
		if syn.names == asSchedule && !isAmong(text, negations) {
			continue
		}

		isTimeOrNegation := isAmong(text, later+" "+earlier+" "+negations) || clockTime.MatchString(text)
		isOtherTopic := reads && isAmong(text, vocabulary())
		// A CVE already says what the command is about, so the words around it are prose, unless they are known names.
		isAroundCVE := namesCVE && !s.isName(text, syn.names, around)
		isProse := isAroundCVE || isAmong(text, auxiliaries)
		if isTimeOrNegation || isOtherTopic || isProse {
			unused = append(unused, text)
		} else {
			names = append(names, text)
		}
	}

	// "cron" is a word of the table, but as an argument it names the service.
	namesCron := syn.names == asArgument && s.hasAny(cron)
	if namesCron && !slices.Contains(names, cron) {
		names = append(names, cron)
	}

	// Elsewhere "db" means nothing, but in `patch the db server` it limits a change to some hosts, which the command would ignore.
	// That doesn't matter for a command that takes a backup (harmless), or that works on the backups of named data (asSeries).
	i := slices.IndexFunc(s.words, func(text string) bool { return isAmong(text, databases) })
	limitMatters := !reads && syn.names != asSeries && syn.names != harmless
	if i >= 0 && limitMatters {
		unused = append(unused, s.words[i])
	}

	return names, unused
}

// flagsFor sorts the typed flags. flags contains those that the operation takes, and foreign contains the others, each followed by its
// values. isDry is true if a flag asks for a plan, as --dry-run does in other tools. Such a flag is in neither list.
func flagsFor(op model.Operation, typed []word) (flags []word, foreign []string, isDry bool) {
	isKnownFlag := true // A value goes where the flag before it went.
	for _, w := range typed {
		asksForPlan := false
		if name, _, _ := strings.Cut(w.text, "="); strings.HasPrefix(name, "--") && !w.quoted {
			_, err := findFlag(op, name)
			isKnownFlag = err == nil
			asksForPlan = isAmong(name, "--dry-run --dryrun --simulate --check --plan --noop")
		}

		switch {
		case isKnownFlag:
			flags = append(flags, w)
		case asksForPlan:
			isDry = true
		default:
			foreign = append(foreign, w.text)
		}
	}

	return flags, foreign, isDry
}

// refusalHelpsMore reports whether alsbot should show the parser's error for the typed words, instead of suggesting the operation guessed.
// That is so if the words begin with a real or mistyped command, as `pathc status` does. s is the sentence of those words, and names
// contains its words that the table of synonyms doesn't know.
func (p *parser) refusalHelpsMore(typed []word, guessed model.Operation, s sentence, names []string) bool {
	typedOp, _, found := findByName(p.catalogue, typed)
	if aliased, _ := findByAlias(p.catalogue, typed[0].text); aliased.ListsFiles || typedOp.ListsFiles { // The other words are its pattern.
		return true
	}
	if !found && p.resemblesCommand(typed, names) {
		return true
	}

	// Make no guess for a command of several words that only the other kind of cluster has, such as `role add` of ALS on plain hosts.
	other, _, exists := findByName(ops.Operations, typed)
	isForOtherKind := exists && other.Name != typedOp.Name
	if isForOtherKind && strings.Contains(other.Name, " ") {
		return true
	}
	// `undo` takes only the ID of a run. With other words, such as a package, it is the everyday word for another command.
	if !found || typedOp.Name == "undo" {
		return false
	}

	// Somebody who types flags, or a name of several words, knows the command.
	isOtherCommand := typedOp.Name != guessed.Name
	isOtherSubcommand := isOtherCommand && strings.Contains(typedOp.Name, " ")
	if len(s.flags) > 0 || isOtherSubcommand {
		return true
	}
	// The first word is another real command, so the unknown words may be its arguments.
	if isOtherCommand {
		return len(names) > 0
	}

	// If the command's first argument has fixed choices, a further word is probably a wrong choice.
	hasChoices := len(typedOp.Params) > 0 && len(typedOp.Params[0].OneOf) > 0
	if !hasChoices {
		return false
	}
	accounted := []string{typedOp.Name, fillers, asking, earlier}
	return len(s.wordsExcept(strings.Join(accounted, " "))) > 0
}

// resemblesCommand reports whether the typed words, which name no command of the catalogue, begin with a mistyped command, or with
// the first word of any built-in operation. Only the words in names, which the table of synonyms doesn't know, count for that.
func (p *parser) resemblesCommand(typed []word, names []string) bool {
	// An unknown word may be a typo in a command's name, as in `pathc status`.
	isUnknown := func(w word) bool { return slices.Contains(names, strings.ToLower(w.text)) }
	isMistyped := func(op model.Operation) bool {
		return strings.Contains(op.Name, " ") && prose.Nearest(firstTwo(typed), []string{op.Name}) != nil
	}
	beginsUnknown := slices.ContainsFunc(typed[:min(2, len(typed))], isUnknown)
	if beginsUnknown && slices.ContainsFunc(slices.Concat(p.catalogue, ops.Operations), isMistyped) {
		return true
	}

	// An unknown first word may begin a command of the other kind of cluster.
	first := strings.ToLower(typed[0].text)
	hasSameFirstWord := func(op model.Operation) bool { return strings.HasPrefix(op.Name+" ", first+" ") }
	return slices.Contains(names, first) && slices.ContainsFunc(ops.Operations, hasSameFirstWord)
}

// arguments turns what a typed sentence names into the arguments and flags of the guessed operation op. For "restart nginx on web1", the
// words are `nginx --node web1`. names contains the words that may name a package, a service or a database, and syn.names says where they
// go. unplaced contains the names, the ID of a run and the hosts that op can't take.
func (syn synonym) arguments(op model.Operation, s sentence, names []string, around Surroundings) (words []word, unplaced []string) {
	add := func(texts ...string) {
		for _, text := range texts {
			words = append(words, word{text: text})
		}
	}

	isUndo := ops.IsUndo(model.Request{Operation: op.Name})
	takesID := op.Builtin && len(op.Params) > 0 && op.Params[0].Name == "ID"
	takesRun := isUndo || takesID
	undoesLastUpdate := isUndo && s.runID == ""
	if undoesLastUpdate && around.LastUpdate != nil {
		s.runID = around.LastUpdate(op.Name)
	}

	// A command on backups (asSeries) takes a path with --file, or the name of the backed-up data, such as a database, with --of.
	namesFile := takesFlag(op, flagFile) && onlyPath(names) != ""
	namesSeries := takesFlag(op, "of") && len(names) == 1
	namesKnownData := namesSeries && around.Knows != nil && around.Knows(names[0])
	namesPath := namesSeries && onlyPath(names) != ""
	backsUpKnownData := syn.names == harmless && (namesKnownData || namesPath)
	switch {
	case takesRun && s.runID != "":
		add(s.runID)
		add(names...)
	case takesRun:
		unplaced = names
	case syn.names == asArgument:
		for _, name := range names {
			if cveID.MatchString(name) {
				add(strings.ToUpper(name))
			} else {
				add(s.spelled(name))
			}
		}
	case syn.names == asSeries && namesFile:
		add("--"+flagFile, s.spelled(onlyPath(names)))
	case syn.names == asSeries && namesSeries, backsUpKnownData:
		add("--of", s.spelled(names[0]))
	case syn.names == asSchedule && s.schedule != "":
		add(s.schedule)
	default:
		unplaced = names
	}

	if s.runID != "" && !takesRun {
		unplaced = append(unplaced, s.runID)
	}

	hostsFlag := model.FlagNode
	if s.hasAny(exceptions) {
		hostsFlag = model.FlagSkip
	}

	if len(s.hosts) > 0 && takesFlag(op, hostsFlag) {
		add("--"+hostsFlag, strings.Join(s.hosts, ","))
	} else {
		unplaced = append(unplaced, s.hosts...)
	}

	return words, unplaced
}

// offer returns the advice that names req, the command that was guessed from a sentence, such as "Did you mean `os reboot`?". fits is true
// if the command accounts for all words that matter. WithOffers adds a button that runs the command. The command gets that button only if
// it changes nothing, or does no more than was typed.
func (syn synonym) offer(s sentence, req model.Request, changesNothing, fits bool) model.Advice {
	var format string
	switch {
	case syn.advice != "":
		format = syn.advice
	case fits:
		format = "Did you mean %s?"
	default:
		format = "The nearest is %s."
	}

	command := model.Typed(req.Command())
	next := model.Advise(format, command)

	// The command would use the latest backup, but the sentence has a word such as "yesterday".
	wantsOlderBackup := syn.names == asSeries && s.hasAny(earlier)
	isForLater := s.hasAny(later) || slices.ContainsFunc(s.words, clockTime.MatchString)
	doesOnlyWhatWasTyped := fits && !syn.doesMore && !s.hasAny(negations)
	switch {
	case changesNothing:
		return next.WithOffers(command)
	case wantsOlderBackup:
		return adviseOnOlderBackup(req)
	case isForLater && syn.names != asSchedule:
		return next.And(model.Advise("For a later time, add --at and the time."))
	case doesOnlyWhatWasTyped:
		return next.WithOffers(command)
	}

	return next
}

// adviseOnOlderBackup offers the list of backups to a person who wants an older backup than the latest, which the guessed request
// would use. It may remove --of from the flags of req.
func adviseOnOlderBackup(req model.Request) model.Advice {
	if req.Has(flagFile) {
		return model.OfferTo("choose a version", archives.FindCommand(req.Cluster, req.Flag(flagFile)))
	}

	list := model.Request{Operation: "backups", Cluster: req.Cluster, Flags: req.Flags}
	if strings.HasPrefix(req.Flag("of"), "/") { // The path may be that of one file in a backup.
		delete(list.Flags, "of")
	}
	// Without a filter, list all backups. A switch such as --all has "" as its value.
	if len(list.Flags) == 0 {
		list.Flags = map[string][]string{"all": {""}}
	}

	return model.Offer("To choose a backup, type %s. Then type `restore ID`.", model.Typed(list.Command()))
}

// asRefusal turns a guess into a refusal of the typed command, for callers that run nothing on a guess, such as the check of a schedule.
func (g Guess) asRefusal(typed string) error {
	if g.Refusal != nil {
		return model.Refuse(g.Refusal.Next, "there is no command %q", typed)
	}
	return model.Refuse(model.Offer("Did you mean %s?", model.Typed(g.Command)), "there is no command %q", typed)
}

// MayMean reports whether GuessFrom has a guess for a text that is no command, on either kind of cluster.
func MayMean(text string, c model.Catalogue) bool {
	_, onALS := GuessFrom(text, c, Surroundings{})
	_, onHosts := GuessFrom(text, c.For(model.HostsCluster), Surroundings{})
	return onALS || onHosts
}
