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
// An error is a *Refusal that says what to type instead. If only an argument is
// missing, the request has all others. Parse checks only the
// form of the cluster's name; "" means that the command names none.
func Parse(text string, c model.Catalogue) (model.Request, error) {
	p := parser{catalogue: c}
	err := p.read(text)
	var no *model.Refusal
	// A refusal with Lacks says only that an argument is missing. The request is kept then, so that a form can ask for it.
	if err != nil && (!errors.As(err, &no) || !no.Lacks) {
		return model.Request{}, err
	}
	return p.req, err
}

// parser holds the request that has been read so far.
type parser struct {
	catalogue model.Catalogue
	req       model.Request
	loose     []string // the arguments that follow a reason without quotation marks
	looseAt   int      // the index of the first loose word among all arguments
}

func (p *parser) read(text string) error {
	words, err := split(text)
	if err != nil {
		return err
	}
	if words, err = p.takeClusters(words); err != nil {
		return err
	}
	return p.parse(words)
}

// takeClusters removes @cluster words, wherever they are.
func (p *parser) takeClusters(words []word) ([]word, error) {
	var rest []word
	for i, w := range words {
		// The value of --by is a person, and those of --tested-on and --from are other clusters. All may begin with @.
		isValue := i > 0 && slices.Contains([]string{"--by", "--" + model.FlagTestedOn, "--" + model.FlagFrom}, words[i-1].text)
		if w.quoted || !strings.HasPrefix(w.text, "@") || isValue {
			rest = append(rest, w)
			continue
		}
		if err := p.setCluster(w.text[1:]); err != nil {
			return nil, err
		}
	}

	return rest, nil
}

func (p *parser) setCluster(name string) error {
	if err := model.CheckForm("the cluster's name", model.KindName, name); err != nil { // the config decides which names exist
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
	op, rest, err := p.operation(words)
	if err != nil {
		return err
	}
	if op.Name == "plan" && !asksHelp(rest) {
		return p.plan(op, rest)
	}

	if op.Name != "help" && asksHelp(rest) {
		p.req.Operation = "help"
		p.req.Args = strings.Fields(op.Name)
		p.req.Dry = false
		return nil
	}

	p.req.Operation = op.Name
	p.req.Definition = op.Definition
	return p.rest(op, rest)
}

// plan reads the command behind `plan`.
func (p *parser) plan(op model.Operation, words []word) error {
	if len(words) == 0 {
		return missing(op, op.Params[0].Name, op.Params[0].Help)
	}

	// Dry is already set if this `plan` follows another one.
	if p.req.Dry {
		return model.Refuse(model.Advise("Type %s once.", model.Typed("plan")), "`plan` can't plan itself")
	}

	p.req.Dry = true
	if err := p.parse(words); err != nil {
		return err
	}

	// `plan COMMAND --help` has become a request for help, which is no longer Dry and is not refused.
	if inner, ok := p.catalogue.Find(p.req.Operation); ok && inner.Builtin && p.req.Dry {
		return model.Refuse(model.Advise("%s works only with cluster commands, e.g. %s.", model.Typed("plan"), model.Typed(op.Example)),
			"`%s` runs nothing on a cluster, so there is nothing to plan", inner.Name)
	}
	return nil
}

func asksHelp(words []word) bool {
	return slices.ContainsFunc(words, func(w word) bool { return !w.quoted && (w.text == "--help" || w.text == "-h") })
}

// operation finds the operation with the longest name that the words begin
// with.
func (p *parser) operation(words []word) (model.Operation, []word, error) {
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
	if ours, ok := fromShell(p.catalogue, words); ok {
		return p.operation(ours)
	}

	if asksHelp(words) {
		if op, ok := p.catalogue.Find("help"); ok {
			return op, nil, nil
		}
	}

	if err := p.absentOnHosts(words); err != nil {
		return model.Operation{}, nil, err
	}
	return model.Operation{}, nil, p.unknown(words)
}

// findByName returns the operation with the longest name that some words begin with, and the other words.
func findByName(c model.Catalogue, words []word) (op model.Operation, rest []word, found bool) {
	for n := min(len(words), 4); n > 0; n-- {
		var name []string
		for _, w := range words[:n] {
			name = append(name, strings.ToLower(w.text))
		}
		if op, ok := c.Find(strings.Join(name, " ")); ok {
			return op, words[n:], true
		}
	}
	return op, nil, false
}

// fromShell translates a node's command line, as a handbook prints it, into the words of an alsbot command.
func fromShell(c model.Catalogue, words []word) (ours []word, ok bool) {
	if len(words) > 0 && slices.Contains([]string{"$", "#", "sudo", "kato"}, path.Base(strings.ToLower(words[0].text))) {
		return words[1:], true
	}

	for _, op := range c {
		for _, line := range op.Shell {
			if rest, ok := cutWords(words, strings.Fields(line)); ok {
				for _, name := range strings.Fields(op.Name) {
					ours = append(ours, word{text: name})
				}
				return append(ours, rest...), true
			}
		}
	}

	return nil, false
}

// cutWords removes the words of first from the beginning of words. Flags of first may stand anywhere.
func cutWords(words []word, first []string) (rest []word, ok bool) {
	rest = slices.Clone(words)
	for _, one := range first {
		at := slices.IndexFunc(rest, func(w word) bool { return !w.quoted && strings.EqualFold(w.text, one) })
		if at < 0 || at > 0 && !strings.HasPrefix(one, "-") {
			return nil, false
		}
		rest = slices.Delete(rest, at, at+1)
	}
	return rest, true
}

// rest reads the arguments and flags of an operation.
func (p *parser) rest(op model.Operation, words []word) error {
	for len(words) > 0 {
		w := words[0]
		words = words[1:]
		if err := model.CheckMention(w.text); err != nil {
			return err
		}

		if !w.quotes && len(words) > 0 && isBareTimeFlag(op, w.text) {
			w.text = "--" + strings.ToLower(w.text)
		}

		if w.quoted || !strings.HasPrefix(w.text, "-") {
			p.req.Args = append(p.req.Args, w.text)
			continue
		}

		flag, value, left, err := readFlag(op, w.text, words)
		if err != nil {
			return err
		}

		if len(left) < len(words) {
			w = words[0] // the flag's value
		}

		// A reason without quotation marks is one word. The words after it are arguments, and are noted to explain a refusal.
		if flag.Name == model.FlagReason && !w.quotes {
			p.loose = looseWords(left)
			p.looseAt = len(p.req.Args)
			p.req.Args = append(p.req.Args, p.loose...)
			left = left[len(p.loose):]
		}

		for flag.Kind == model.KindTime && !w.quotes && len(left) > 0 && continuesTime(flag, value, left[0].text) {
			value += " " + left[0].text
			left = left[1:]
		}

		if flag.Kind == model.KindDuration && !w.quotes {
			value, left = withRestOfDuration(value, left)
		}
		if err := p.setFlag(op, flag, value); err != nil {
			return err
		}

		words = left
	}

	if err := p.checkArgs(op); err != nil {
		return p.looseRefusal(op, err)
	}

	for _, f := range op.Flags {
		if f.Required && !p.req.Has(f.Name) {
			return missing(op, "--"+f.Name, f.Help)
		}
	}

	if op.Reasoned && p.req.Reason == "" {
		return missing(op, "--"+model.FlagReason, "for those whom it concerns")
	}
	return nil
}

// withRestOfDuration adds to a duration the most words with which it still is one, as in "2 days 12 hours". No package has such a name.
func withRestOfDuration(value string, words []word) (whole string, left []word) {
	const mostWords = 7
	whole, left = value, words
	for i, w := range words[:min(len(words), mostWords)] {
		value += " " + w.text
		if model.CheckValue("", model.KindDuration, value) == nil {
			whole, left = value, words[i+1:]
		}
	}
	return whole, left
}

// readFlag reads a flag as it was typed, with its value: behind an equals sign,
// or the next word. It returns the words behind both.
func readFlag(op model.Operation, typed string, words []word) (flag model.Flag, value string, left []word, err error) {
	name, value, given := strings.Cut(typed, "=")
	if flag, err = findFlag(op, name); err != nil {
		return flag, "", nil, err
	}

	switch {
	// A flag without a Kind is a switch.
	case flag.Kind == "" && given:
		return flag, "", nil, model.Refuse(usageLine(op), "--%s takes no value", flag.Name)
	case flag.Kind == "" || given:
		return flag, value, words, nil
	case len(words) == 0 || !words[0].quoted && strings.HasPrefix(words[0].text, "--"):
		return flag, "", nil, model.Refuse(usageLine(op), "--%s needs a value", flag.Name)
	}

	return flag, words[0].text, words[1:], nil
}

// findFlag returns the flag that was typed, with its dashes.
func findFlag(op model.Operation, typed string) (model.Flag, error) {
	name := strings.TrimPrefix(typed, "--")
	if name == typed || name == "" || strings.ContainsFunc(name, unicode.IsSpace) {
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
		if r > 127 {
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
		if p.req.Reason != "" {
			return model.Refuse(model.Advise("Give one reason."), "--reason is given twice")
		}

		value = strings.TrimSpace(mentionsAsNames(value))
		if value == "" {
			return model.Refuse(model.Advise("Type --reason \"why\"."), "the reason is empty")
		}

		value = strings.Join(strings.Fields(value), " ") // In a table, a run of blanks could look like a new line.
		if len(value) > MaxReason {
			return model.Refuse(model.Advise("Give a shorter one."), "the reason has %d bytes; %d are allowed", len(value), MaxReason)
		}

		p.req.Reason = value
		return nil
	case flagCluster:
		return p.setCluster(value)
	}

	if f.Kind == model.KindCluster && model.CheckMention(value) != nil { // The usual advice, --cluster, would make it the run's cluster.
		return model.Refuse(model.Advise("Type the cluster's name there without @ or #."),
			"Slack turned the value of --%s into a mention", f.Name)
	}

	if f.Kind == model.KindPerson || f.Kind == model.KindCluster {
		value = strings.TrimPrefix(mention.ReplaceAllString(value, "$1"), "@")
	}
	if d, err := span.ParseDuration(value); f.Kind == model.KindSeconds && err == nil {
		value = strconv.FormatFloat(d.Seconds(), 'f', -1, 64)
	}

	if f.Kind != "" {
		if err := model.CheckValue("--"+f.Name, f.Kind, value); err != nil {
			return err
		}
	}

	if _, again := p.req.Flags[f.Name]; again && !f.Repeat {
		return model.Refuse(usageLine(op), "--%s is given twice", f.Name)
	}
	if p.req.Flags == nil {
		p.req.Flags = map[string][]string{}
	}

	p.req.Flags[f.Name] = append(p.req.Flags[f.Name], value)
	return nil
}

// checkArgs checks the arguments against the operation's parameters.
func (p *parser) checkArgs(op model.Operation) error {
	args := p.req.Args
	for i, param := range op.Params {
		if i >= len(args) {
			if !param.Optional {
				return missing(op, param.Name, param.Help)
			}
			return nil
		}

		these := args[i : i+1]
		if param.Many {
			these = args[i:]
		}

		for _, v := range these {
			if err := checkArg(op, param, v); err != nil {
				return err
			}
		}

		if param.Many {
			return nil
		}
	}

	if len(args) > len(op.Params) {
		return model.Refuse(p.adviseOnPath(op, args[len(op.Params):]).Or(usageLine(op)),
			"`%s` has one word too many: %q", op.Name, args[len(op.Params)])
	}
	return nil
}

// checkArg checks one argument; a refusal names the operation's example too.
func checkArg(op model.Operation, param model.Param, v string) error {
	err := cmp.Or(model.CheckValue(param.Name, param.Kind, v), param.CheckChoice(v))
	var r *model.Refusal
	if errors.As(err, &r) && !slices.Contains(r.Next.Commands, op.Example) {
		r.Next = r.Next.And(exampleLine(op))
	}
	if r != nil && param.Kind == model.KindSource {
		r.Next = r.Next.And(model.Offer("To choose from the backups, type %s.", model.Typed(op.Name)))
	}
	return err
}

// missing refuses a request without an argument or flag, which a form can ask for.
func missing(op model.Operation, name, help string) error {
	next := usageLine(op)
	return &model.Refusal{Text: fmt.Sprintf("`%s` needs %s, %s", op.Name, name, strings.TrimSuffix(help, ".")), Next: next, Lacks: true}
}

func usageLine(op model.Operation) model.Advice {
	return model.Advise("Usage: %s %s", model.Typed(Usage(op)), exampleLine(op))
}

func exampleLine(op model.Operation) model.Advice {
	return model.Advise("(e.g. %s).", model.Typed(op.Example))
}
