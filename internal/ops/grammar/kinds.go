package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/text/prose"
)

// This file has what the parser needs because the kind of a cluster decides which commands it has.

// NamedCluster returns the cluster that a command names, or "". It reads nothing else, so it needs no catalogue.
func NamedCluster(text string) string {
	var p parser
	words, _ := split(text) // Parse reports the mistakes.
	words, _ = p.takeClusters(words)
	for i, w := range words {
		if name, ok := strings.CutPrefix(w.text, "--"+flagCluster+"="); ok && !w.quoted {
			return name
		}
		if w.text == "--"+flagCluster && !w.quoted && i+1 < len(words) {
			return words[i+1].text
		}
	}

	return p.req.Cluster
}

// ParseForAnyKind is Parse for callers that don't know the cluster. It accepts a command that is right for one kind of cluster.
func ParseForAnyKind(text string, c model.Catalogue) (model.Request, error) {
	req, err := Parse(text, c)
	if err == nil {
		return req, nil
	}
	if onHosts, bad := Parse(text, c.For(model.HostsCluster)); bad == nil {
		return onHosts, nil
	}
	return req, err
}

func isOnAllHosts(op model.Operation) bool {
	return op.AvailableOn(model.HostsCluster) && !op.NeedsSources
}

// absentOnHosts refuses a command of alsbot that plain hosts don't have, and names their commands. It returns nil for other words.
func (p *parser) absentOnHosts(words []word) error {
	if !p.catalogue.IsForHosts() {
		return nil
	}
	everything := parser{catalogue: ops.Operations}
	op, _, err := everything.operation(words)
	if err != nil || isOnAllHosts(op) {
		return nil //nolint:nilerr // The caller refuses words that are no command at all.
	}
	return p.refuseOnHosts(op, words[0].text)
}

// absentSubcommand refuses a command that plain hosts don't have, if its name begins with that of a command that they have:
// `backups put` isn't `backups` with an argument. It returns nil for other words.
func (p *parser) absentSubcommand(op model.Operation, rest []word) error {
	// The next word can't be part of a longer name if the command takes arguments, or is a procedure, which has a Definition.
	if len(rest) == 0 || len(op.Params) > 0 || op.Definition != "" || !p.catalogue.IsForHosts() {
		return nil
	}
	if longer, ok := ops.Operations.Find(op.Name + " " + strings.ToLower(rest[0].text)); ok && !isOnAllHosts(longer) {
		return p.refuseOnHosts(longer, op.Name)
	}
	return nil
}

var addSources = model.Advise("To set up backups, add the three lines below to the cluster in the config, and run `alsbot reload`.\n" +
	"    backup:\n      sources:\n        - {paths: [/etc]}\n" +
	"For databases, add a line with {postgresql: all}, {mariadb: all} or {mysql: all}. " +
	"For other data, run a procedure with a step that `produces` a file.")

// refuseOnHosts says that plain hosts don't have an operation, and what they have instead. typed is the command's first word.
func (p *parser) refuseOnHosts(op model.Operation, typed string) error {
	subject := "Plain hosts have"
	nextSubject := "They have"
	isRoleCommand := model.ActionOf(op.Name).Roles != ""
	if isRoleCommand { // The advice then speaks of services first, so "they" would be unclear.
		nextSubject = subject
	}
	help := model.Cluster{Name: p.req.Cluster}.Command("help")
	if p.req.Cluster != "" {
		subject = "@" + p.req.Cluster + " has"
		nextSubject = "It has"
	}
	next := nextSubject + " %s. To see all commands, type %s."

	isForBackups := op.Name == "export cluster" || op.Name == "import cluster" || op.NeedsSources
	hasSources := slices.ContainsFunc(p.catalogue, func(own model.Operation) bool { return own.NeedsSources })
	switch {
	case isForBackups && hasSources:
		next = "To take a backup, type `backup`. To restore one, type `restore`. " + next
	case isForBackups && !op.NeedsSources && strings.HasPrefix(op.Name, strings.ToLower(typed)+" "):
		next = "To take a backup, run a procedure with a step that `produces` a file, or set backup.sources in the config. " + next
	case isForBackups:
		return model.Refuse(addSources, "%s no backup.sources, so alsbot doesn't know what to back up", subject)
	}

	if isRoleCommand {
		next = "To " + op.Name + " a service, define a procedure with that name: see docs/procedures.md. " +
			"`restart UNIT` restarts a service, or starts one that has failed. " + next
	}

	return model.Refuse(model.Advise(next, prose.JoinAll(p.mainCommands()), help), "%s no command `%s`", subject, op.Name)
}

// maxMainCommands keeps a refusal short on a cluster with many procedures.
const maxMainCommands = 12

// mainCommands returns the names of the commands that run on the request's cluster, without those that only look after backups.
func (p *parser) mainCommands() (names []string) {
	for _, op := range p.catalogue {
		elsewhere := len(op.Clusters) > 0 && p.req.Cluster != "" && !slices.Contains(op.Clusters, p.req.Cluster)
		if op.Family != model.FamilyBuiltin && !elsewhere && !strings.HasPrefix(op.Name, "backups ") {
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
	if i := slices.IndexFunc(c, func(op model.Operation) bool { return slices.Contains(op.Shell, name) }); i >= 0 {
		return c[i], true
	}
	return model.Operation{}, false
}
