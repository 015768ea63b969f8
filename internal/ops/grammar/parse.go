// Package grammar turns the text of a command into a Request, and writes the help, the suggestions and the completions for a
// catalogue.
package grammar

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/span"
)

// flagCluster means the same as @cluster, which Slack may turn into a mention. Every command takes it.
const flagCluster = "cluster"

// Parse reads one command. The grammar is the same in Slack, in a schedule and
// on the command line:
//
//	[verb …] [argument …] [--flag[=value] …] [--reason "…"] [@cluster]
//
// An error is a *model.Refusal that says what to type instead. If only an argument is missing, the returned request contains
// everything else. Parse checks only the form of the cluster's name. Request.Cluster is "" if the command names no cluster.
func Parse(text string, c model.Catalogue) (model.Request, error) {
	p := parser{catalogue: c}
	err := p.read(text)

	// If only an argument is missing, the request is kept, so that a form can ask for the argument.
	if err != nil && !lacksArgument(err) {
		return model.Request{}, err
	}
	return p.req, err
}

// parser contains the request that was read so far.
type parser struct {
	catalogue model.Catalogue
	req       model.Request
	loose     []string // the arguments that follow a reason without quotation marks
	looseAt   int      // the index of the first loose word among all arguments
}

// read splits the text of a command into words, and parses them into p.req.
func (p *parser) read(text string) error {
	words, err := split(text)
	if err != nil {
		return err
	}

	words, err = p.takeClusters(words)
	if err != nil {
		return err
	}

	return p.parse(words)
}

// takeClusters stores the cluster that an @cluster word names in the request, wherever that word stands. It returns the other words.
func (p *parser) takeClusters(words []word) ([]word, error) {
	var rest []word
	for i, w := range words {
		// The value of --by is a person, and those of --tested-on and --from are other clusters. All may begin with @.
		isValue := i > 0 && slices.Contains([]string{"--by", "--" + model.FlagTestedOn, "--" + model.FlagFrom}, words[i-1].text)
		namesCluster := !w.quoted && strings.HasPrefix(w.text, "@")
		if !namesCluster || isValue {
			rest = append(rest, w)
			continue
		}

		if err := p.setCluster(w.text[1:]); err != nil {
			return nil, err
		}
	}

	return rest, nil
}

// setCluster stores a cluster's name in the request, and refuses a second, different name. It checks only the form of the name,
// because the config decides which clusters exist.
func (p *parser) setCluster(name string) error {
	if err := model.CheckForm("the cluster's name", model.KindName, name); err != nil {
		return err
	}
	if p.req.Cluster != "" && p.req.Cluster != name {
		return model.Refuse(model.Advise("Ask for one cluster at a time."), "two clusters are named, %s and %s", p.req.Cluster, name)
	}

	p.req.Cluster = name
	return nil
}

// parse reads the words of a command, without its @cluster, into the request.
func (p *parser) parse(words []word) error {
	op, rest, err := p.findOperation(words)
	if err != nil {
		return err
	}
	if op.Name == "plan" && !asksHelp(rest) {
		return p.parsePlan(op, rest)
	}

	// `COMMAND --help` means `help COMMAND`.
	if op.Name != "help" && asksHelp(rest) {
		p.req.Operation = "help"
		p.req.Args = strings.Fields(op.Name)
		p.req.Dry = false
		return nil
	}

	p.req.Operation = op.Name
	p.req.Definition = op.Definition
	return p.readArgsAndFlags(op, rest)
}

// parsePlan reads the words after `plan` as a command, and marks the request as a dry run. op is the operation `plan` itself.
func (p *parser) parsePlan(op model.Operation, words []word) error {
	if len(words) == 0 {
		return refuseMissing(op, op.Params[0].Name, op.Params[0].Help)
	}

	// Dry is already set if this `plan` follows another one.
	if p.req.Dry {
		return model.Refuse(model.Advise("Type %s once.", model.Typed("plan")), "`plan` can't plan itself")
	}

	p.req.Dry = true
	if err := p.parse(words); err != nil {
		return err
	}

	// `plan COMMAND --help` became a request for help, which is no longer Dry and is not refused.
	// A Builtin command is one of alsbot itself, such as `runs`.
	inner, ok := p.catalogue.Find(p.req.Operation)
	isBuiltin := ok && inner.Builtin
	if isBuiltin && p.req.Dry {
		return model.Refuse(model.Advise("%s works only with cluster commands, e.g. %s.", model.Typed("plan"), model.Typed(op.Example)),
			"`%s` runs nothing on a cluster, so there is nothing to plan", inner.Name)
	}
	return nil
}

// asksHelp reports whether the words contain --help or -h outside quotes.
func asksHelp(words []word) bool {
	return slices.ContainsFunc(words, func(w word) bool { return !w.quoted && (w.text == "--help" || w.text == "-h") })
}

// findOperation returns the operation that the words begin with, and the remaining words. It tries the names, then the aliases, and
// then the shell commands that operations stand for. No words at all, or unknown words with --help, mean `help`.
func (p *parser) findOperation(words []word) (model.Operation, []word, error) {
	if len(words) == 0 {
		if op, ok := p.catalogue.Find("help"); ok {
			return op, nil, nil
		}
	}

	if op, rest, ok := findByName(p.catalogue, words); ok {
		return op, rest, p.absentSubcommand(op, rest)
	}
	if op, ok := matchAlias(p.catalogue, words); ok {
		return op, words[1:], nil
	}
	if translated, ok := fromShell(p.catalogue, words); ok {
		return p.findOperation(translated)
	}

	if asksHelp(words) {
		if op, ok := p.catalogue.Find("help"); ok {
			return op, nil, nil
		}
	}

	if err := p.absentOnHosts(words); err != nil {
		return model.Operation{}, nil, err
	}
	return model.Operation{}, nil, p.refuseUnknown(words)
}

// maxWordsInName is the most words that the parser tries as the name of an operation.
const maxWordsInName = 4

// findByName returns the operation with the longest name that some words begin with, and the other words.
func findByName(c model.Catalogue, words []word) (op model.Operation, rest []word, found bool) {
	for n := min(len(words), maxWordsInName); n > 0; n-- {
		var name []string
		for _, w := range words[:n] {
			name = append(name, strings.ToLower(w.text))
		}
		if op, ok := c.Find(strings.Join(name, " ")); ok {
			return op, words[n:], true
		}
	}
	return model.Operation{}, nil, false
}

// fromShell translates a node's command line, as a handbook prints it, into the words of an alsbot command. For example, `node list`
// becomes `nodes`. One call removes only one leading prompt, sudo or kato, so the caller has to try again with the result.
// ok is false if there is nothing to translate.
func fromShell(c model.Catalogue, words []word) (translated []word, ok bool) {
	prefixes := []string{"$", "#", "sudo", "kato"}
	if len(words) > 0 && slices.Contains(prefixes, path.Base(strings.ToLower(words[0].text))) {
		return words[1:], true
	}

	for _, op := range c {
		for _, line := range op.Shell {
			if rest, ok := cutWords(words, strings.Fields(line)); ok {
				return append(asWords(op.Name), rest...), true
			}
		}
	}

	return nil, false
}

// cutWords removes a prefix from words, ignoring case. ok is false if the words don't begin with the prefix. A flag of the prefix may
// stand anywhere among the words.
func cutWords(words []word, prefix []string) (rest []word, ok bool) {
	rest = slices.Clone(words)
	for _, expected := range prefix {
		i := slices.IndexFunc(rest, func(w word) bool { return !w.quoted && strings.EqualFold(w.text, expected) })
		isMisplaced := i > 0 && !strings.HasPrefix(expected, "-")
		if i < 0 || isMisplaced {
			return nil, false
		}
		rest = slices.Delete(rest, i, i+1)
	}
	return rest, true
}

// readArgsAndFlags reads the words after an operation's name into the request, and checks that nothing required is missing.
func (p *parser) readArgsAndFlags(op model.Operation, words []word) error {
	for len(words) > 0 {
		w := words[0]
		words = words[1:]
		if err := model.CheckMention(w.text); err != nil {
			return err
		}

		// A time flag may be typed without its dashes if a value follows, as in `freeze until Monday`.
		mayBeBareFlag := !w.hasQuotes && len(words) > 0
		if mayBeBareFlag && isBareTimeFlag(op, w.text) {
			w.text = "--" + strings.ToLower(w.text)
		}

		if w.quoted || !strings.HasPrefix(w.text, "-") {
			p.req.Args = append(p.req.Args, w.text)
			continue
		}

		left, err := p.takeFlag(op, w, words)
		if err != nil {
			return err
		}
		words = left
	}

	if err := p.checkArgs(op); err != nil {
		// The cause may be a reason of several words without quotation marks.
		return p.looseRefusal(op, err)
	}

	for _, f := range op.Flags {
		if f.Required && !p.req.Has(f.Name) {
			return refuseMissing(op, "--"+f.Name, f.Help)
		}
	}

	if op.Reasoned && p.req.Reason == "" {
		return refuseMissing(op, "--"+model.FlagReason, "for those whom it concerns")
	}
	return nil
}

// takeFlag stores a typed flag with its value in the request. following contains the words after the flag, and the result contains
// those that are left. A time or a duration without quotation marks may take several words.
func (p *parser) takeFlag(op model.Operation, typed word, following []word) ([]word, error) {
	flag, value, left, err := readFlag(op, typed.text, following)
	if err != nil {
		return nil, err
	}

	hasQuotes := typed.hasQuotes
	if len(left) < len(following) { // The value is a word of its own.
		hasQuotes = following[0].hasQuotes
	}

	if !hasQuotes {
		// A reason without quotation marks is one word. In `--reason disk full`, "full" is an argument.
		// Such words are noted in p.loose, so that a refusal can explain the mistake.
		if flag.Name == model.FlagReason {
			p.loose = looseWords(left)
			p.looseAt = len(p.req.Args)
			p.req.Args = append(p.req.Args, p.loose...)
			left = left[len(p.loose):]
		}

		if flag.Kind == model.KindTime {
			value, left = withRestOfTime(flag, value, left)
		}
		if flag.Kind == model.KindDuration {
			value, left = withRestOfDuration(value, left)
		}
	}

	if err := p.setFlag(op, flag, value); err != nil {
		return nil, model.FlagInput(flag.Name).Blame(err)
	}
	return left, nil
}

// withRestOfTime adds to the value of a time flag the next words that belong to the time. It also returns the words that are left.
func withRestOfTime(flag model.Flag, value string, words []word) (whole string, left []word) {
	for len(words) > 0 && continuesTime(flag, value, words[0].text) {
		value += " " + words[0].text
		words = words[1:]
	}
	return value, words
}

// withRestOfDuration adds as many of the next words to a duration as keep it valid, as in "2 days 12 hours". It also returns the words
// that are left. This takes no argument away, because no package has such a name.
func withRestOfDuration(value string, words []word) (whole string, left []word) {
	const maxWords = 7
	whole, left = value, words
	for i, w := range words[:min(len(words), maxWords)] {
		value += " " + w.text
		if model.CheckValue("", model.KindDuration, value) == nil {
			whole, left = value, words[i+1:]
		}
	}
	return whole, left
}

// readFlag looks up a typed flag, and reads its value, which follows an equals sign or is the first of words. left contains the words
// after the flag and its value.
func readFlag(op model.Operation, typed string, words []word) (flag model.Flag, value string, left []word, err error) {
	name, value, hasEquals := strings.Cut(typed, "=")
	flag, err = findFlag(op, name)
	if err != nil {
		return flag, "", nil, err
	}

	isSwitch := flag.Kind == ""
	isFlagNext := len(words) > 0 && !words[0].quoted && strings.HasPrefix(words[0].text, "--")
	switch {
	case isSwitch && hasEquals:
		return flag, "", nil, model.Refuse(usageLine(op), "--%s takes no value", flag.Name)
	case isSwitch || hasEquals:
		return flag, value, words, nil
	case len(words) == 0 || isFlagNext:
		return flag, "", nil, model.Refuse(usageLine(op), "--%s needs a value", flag.Name)
	}

	return flag, words[0].text, words[1:], nil
}

// findFlag looks up a flag, typed with its dashes, among the flags of an operation and the two that every command takes, --reason and
// --cluster. For an unknown flag, it returns a refusal that suggests similar names.
func findFlag(op model.Operation, typed string) (model.Flag, error) {
	name, hasDashes := strings.CutPrefix(typed, "--")
	isOneWord := name != "" && !strings.ContainsFunc(name, unicode.IsSpace)
	if !hasDashes && op.ListsFiles {
		return model.Flag{}, model.Refuse(model.Advise("For a name with a dash, put a star before it: *%s.", typed).And(usageLine(op)),
			"%q isn't a flag", typed)
	}
	if !hasDashes || !isOneWord {
		return model.Flag{}, model.Refuse(usageLine(op), "%q isn't a flag: write flags in full, with two dashes", typed)
	}

	names := []string{model.FlagReason, flagCluster}
	for _, f := range op.Flags {
		if f.Name == name {
			return f, nil
		}
		names = append(names, f.Name)
	}

	switch name {
	case model.FlagReason:
		return model.Flag{Name: model.FlagReason, Kind: model.KindWords}, nil
	case flagCluster:
		return model.Flag{Name: flagCluster, Kind: model.KindName}, nil
	}

	for _, r := range name {
		if r > unicode.MaxASCII {
			return model.Flag{}, model.Refuse(model.Advise("Type it again by hand.").And(usageLine(op)),
				"the flag --%s contains %s", name, prose.DescribeRune(r))
		}
	}

	if name == flagFile && op.Purpose == model.RestoresBackup { // No similar flag is suggested, because an import wipes the cluster.
		return model.Flag{}, model.Refuse(model.Advise("Only the backups of plain hosts give single files back."),
			"`%s` has no flag --%s", op.Name, name)
	}

	hint := usageLine(op)
	if near := prose.Nearest(name, names); len(near) > 0 {
		hint = model.Advise("Did you mean --%s?", strings.Join(near, " or --")).And(hint)
	}
	return model.Flag{}, model.Refuse(hint, "`%s` has no flag --%s", op.Name, name)
}

// setFlag checks the value of a flag and stores it in the request.
func (p *parser) setFlag(op model.Operation, f model.Flag, value string) error {
	switch f.Name {
	case model.FlagReason:
		return p.setReason(value)
	case flagCluster:
		return p.setCluster(value)
	}

	// This flag names a second cluster, as --tested-on does. If Slack turned that name into a mention, the usual advice to use --cluster
	// would be wrong, because the command would then run on that cluster.
	if f.Kind == model.KindCluster && model.CheckMention(value) != nil {
		return model.Refuse(model.Advise("Type the cluster's name there without @ or #."),
			"Slack turned the value of --%s into a mention", f.Name)
	}

	if f.Kind == model.KindPerson || f.Kind == model.KindCluster {
		value = strings.TrimPrefix(mention.ReplaceAllString(value, "$1"), "@")
	}
	// Seconds may also be typed as a duration, such as 2m.
	if d, err := span.ParseDuration(value); f.Kind == model.KindSeconds && err == nil {
		value = strconv.FormatFloat(d.Seconds(), 'f', -1, 64)
	}

	// A flag without a Kind is a switch, which has no value to check.
	if f.Kind != "" {
		if err := model.CheckValue("--"+f.Name, f.Kind, value); err != nil {
			return err
		}
	}

	if _, isSet := p.req.Flags[f.Name]; isSet && !f.Repeat {
		return model.Refuse(usageLine(op), "--%s is given twice", f.Name)
	}
	if p.req.Flags == nil {
		p.req.Flags = map[string][]string{}
	}

	p.req.Flags[f.Name] = append(p.req.Flags[f.Name], value)
	return nil
}

// setReason checks the value of --reason and stores it in the request.
func (p *parser) setReason(reason string) error {
	if p.req.Reason != "" {
		return model.Refuse(model.Advise("Give one reason."), "--reason is given twice")
	}

	reason = strings.TrimSpace(mentionsAsNames(reason))
	if reason == "" {
		return model.Refuse(model.Advise("Type --reason \"why\"."), "the reason is empty")
	}

	reason = strings.Join(strings.Fields(reason), " ") // In a table, many blanks in a row could look like a new line.
	if len(reason) > MaxReason {
		return model.Refuse(model.Advise("Give a shorter one."), "the reason has %d bytes; %d are allowed", len(reason), MaxReason)
	}

	p.req.Reason = reason
	return nil
}

// checkArgs checks the arguments against the operation's parameters.
func (p *parser) checkArgs(op model.Operation) error {
	args := p.req.Args
	for i, param := range op.Params {
		if i >= len(args) {
			if !param.Optional {
				return cmp.Or(p.refusePartOfName(), refuseMissing(op, param.Name, param.Help))
			}
			return nil
		}

		values := args[i : i+1]
		if param.Many {
			values = args[i:]
		}

		for _, v := range values {
			if err := checkArg(op, param, v); err != nil {
				return model.Input(param.Name).Blame(err)
			}
		}

		if param.Many {
			return nil
		}
	}

	if len(args) > len(op.Params) {
		extra := args[len(op.Params):]
		return model.Refuse(p.adviseOnPath(op, extra).Or(usageLine(op)), "`%s` has one word too many: %q", op.Name, extra[0])
	}
	return nil
}

// checkArg checks one argument against its parameter. It adds the operation's example to a refusal, and for a backup also the command
// that lets the person choose one.
func checkArg(op model.Operation, param model.Param, value string) error {
	err := cmp.Or(model.CheckValue(param.Name, param.Kind, value), param.CheckChoice(value))
	refusal, ok := errors.AsType[*model.Refusal](err)
	if !ok {
		return err
	}

	if !slices.Contains(refusal.Next.Commands, op.Example) {
		refusal.Next = refusal.Next.And(exampleLine(op))
	}
	// The argument says which backup to restore.
	if param.Kind == model.KindSource {
		refusal.Next = refusal.Next.And(model.OfferTo("choose from the backups", model.Typed(op.Name)))
	}

	return err
}

// refuseMissing refuses a request that lacks the named argument or flag. The refusal has Lacks set, so that a form can ask for the value.
func refuseMissing(op model.Operation, name, help string) error {
	next := usageLine(op)
	return &model.Refusal{Text: fmt.Sprintf("`%s` needs %s, %s", op.Name, name, strings.TrimSuffix(help, ".")), Next: next,
		Lacks: true, Input: model.Input(name)}
}

func usageLine(op model.Operation) model.Advice {
	return model.Advise("Usage: %s %s", model.Typed(Usage(op)), exampleLine(op))
}

func exampleLine(op model.Operation) model.Advice {
	return model.Advise("(e.g. %s).", model.Typed(op.Example))
}
