package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/text/prose"
)

// This file contains the parts of the parser that depend on the kind of a cluster, which decides what commands the cluster has.

// NamedCluster returns the cluster that a command names, or "". It reads nothing else, so it needs no catalogue.
func NamedCluster(text string) string {
	var p parser
	words, _ := split(text) // Parse reports the mistakes.
	words, _ = p.takeClusters(words)

	for i, w := range words {
		if w.quoted {
			continue
		}
		if name, ok := strings.CutPrefix(w.text, "--"+flagCluster+"="); ok {
			return name
		}
		if w.text == "--"+flagCluster && i+1 < len(words) {
			return words[i+1].text
		}
	}

	return p.req.Cluster
}

// ParseForAnyKind is Parse for callers that don't know the cluster. It accepts a command that is valid on either kind of cluster.
// If the command is valid on neither, it returns the error for the catalogue c.
func ParseForAnyKind(text string, c model.Catalogue) (model.Request, error) {
	req, err := Parse(text, c)
	if err == nil {
		return req, nil
	}
	if onHosts, hostsErr := Parse(text, c.For(model.HostsCluster)); hostsErr == nil {
		return onHosts, nil
	}
	return req, err
}

// isOnAllHosts reports whether every cluster of plain hosts has an operation, even a cluster without backup.sources.
func isOnAllHosts(op model.Operation) bool {
	return op.AvailableOn(model.HostsCluster) && !op.NeedsSources
}

// absentOnHosts returns a refusal if the words begin with a built-in command that the catalogue of plain hosts lacks. The refusal
// lists the commands that plain hosts have. It returns nil for other words, and on ALS.
func (p *parser) absentOnHosts(words []word) error {
	if !p.catalogue.IsForHosts() {
		return nil
	}

	everything := parser{catalogue: ops.Operations}
	op, _, err := everything.findOperation(words)
	if err != nil || isOnAllHosts(op) {
		return nil //nolint:nilerr // The caller refuses words that are no command at all.
	}

	return p.refuseOnHosts(op, words[0].text)
}

// absentSubcommand returns a refusal if the name of op and the next word together name a command that plain hosts don't have.
// For example, `backups put` exists only on ALS, and isn't `backups` with an argument. rest contains the words after the name of op.
// It returns nil for other words, and on ALS.
func (p *parser) absentSubcommand(op model.Operation, rest []word) error {
	if len(rest) == 0 || !p.catalogue.IsForHosts() {
		return nil
	}

	// The next word can't be part of a longer name if the command takes arguments, or is a procedure.
	isProcedure := op.Definition != ""
	if len(op.Params) > 0 || isProcedure {
		return nil
	}

	longer, ok := ops.Operations.Find(op.Name + " " + strings.ToLower(rest[0].text))
	if ok && !isOnAllHosts(longer) {
		return p.refuseOnHosts(longer, op.Name)
	}
	return nil
}

// addSources is the advice for a command that needs backup.sources, on a cluster that has none.
var addSources = model.Advise("To set up backups, add the three lines below to the cluster in the config, and run `alsbot reload`.\n" +
	"    backup:\n      sources:\n        - {paths: [/etc]}\n" +
	"For databases, add a line with {postgresql: all}, {mariadb: all} or {mysql: all}. " +
	"For other data, run a procedure with a step that `produces` a file.")

// refuseOnHosts refuses an operation that a cluster of plain hosts doesn't have, such as `export cluster` of ALS, and says what to do
// instead. typed is the first word of the command, as the person typed it.
func (p *parser) refuseOnHosts(op model.Operation, typed string) error {
	subject := "Plain hosts have"
	nextSubject := "They have"
	isRoleCommand := model.ActionOf(op.Name).Roles != ""
	if isRoleCommand { // The advice then speaks of services first, so "they" would be unclear.
		nextSubject = subject
	}
	if p.req.Cluster != "" {
		subject = "@" + p.req.Cluster + " has"
		nextSubject = "It has"
	}
	next := nextSubject + " %s. To see all commands, type %s."

	isALSBackup := op.Name == "export cluster" || op.Name == "import cluster"
	isForBackups := isALSBackup || op.NeedsSources
	// The catalogue contains such operations only if the config says what to back up, in backup.sources.
	hasSources := slices.ContainsFunc(p.catalogue, model.Operation.NeedsOwnSources)
	isTypedByName := strings.HasPrefix(op.Name, strings.ToLower(typed)+" ") // It is false for an alias, such as `backup`.
	switch {
	case isForBackups && hasSources:
		next = "To take a backup, type `backup`. To restore one, type `restore`. " + next
	case isALSBackup && !op.NeedsSources && isTypedByName:
		next = "To take a backup, run a procedure with a step that `produces` a file, or set backup.sources in the config. " + next
	case isForBackups:
		return model.Refuse(addSources, "%s no backup.sources, so alsbot doesn't know what to back up", subject)
	}

	if isRoleCommand {
		next = "To " + op.Name + " a service, define a procedure with that name: see docs/guide/own-commands.md. " +
			"`restart UNIT` restarts a service, or starts one that has failed. " + next
	}

	help := model.Cluster{Name: p.req.Cluster}.Command("help")
	return model.Refuse(model.Advise(next, prose.JoinAll(p.mainCommands()), help), "%s no command `%s`", subject, op.Name)
}

// maxMainCommands keeps a refusal short on a cluster with many procedures.
const maxMainCommands = 12

// mainCommands returns the first few commands that run on the request's cluster, each in backticks. It leaves out the commands of
// alsbot itself, the subcommands of `backups`, and those for stacks, which many hosts don't have.
func (p *parser) mainCommands() (names []string) {
	for _, op := range p.catalogue {
		isForOtherClusters := len(op.Clusters) > 0 && p.req.Cluster != "" && !slices.Contains(op.Clusters, p.req.Cluster)
		isMinor := op.Family == model.FamilyBuiltin || strings.HasPrefix(op.Name, "backups ") || op.Images
		if !isForOtherClusters && !isMinor {
			names = append(names, "`"+op.Name+"`")
		}
	}
	return names[:min(len(names), maxMainCommands)]
}

// Meant returns the operation of a catalogue that a name stands for, such as `os patch` for `patch install` on plain hosts.
func Meant(c model.Catalogue, name string) (model.Operation, bool) {
	if op, ok := c.Find(name); ok {
		return op, true
	}
	// Shell contains other command lines that stand for an operation, such as kato's "node list" for `nodes`.
	if i := slices.IndexFunc(c, func(op model.Operation) bool { return slices.Contains(op.Shell, name) }); i >= 0 {
		return c[i], true
	}
	return model.Operation{}, false
}
