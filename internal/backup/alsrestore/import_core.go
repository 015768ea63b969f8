package alsrestore

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// To import from a running old core, kato logs in there from the new core by SSH. Nobody could answer a prompt from ssh or
// sudo, and the new cluster would already be wiped by then. So the plan tests the whole connection first.

var importCore = nodescript.Load("als/import_core.sh")

var (
	probeOldCore    = model.StepID{Key: "old-core", Label: "reach the old core"}
	probeOldVersion = model.StepID{Key: "old-version", Label: "read the old core's version"}
	probeOldData    = model.StepID{Key: "old-data", Label: "measure what the old core holds"}
)

// oldCoreProbes returns the checks before an import from a running old cluster, whose main node (its core) is host. They run on a node
// of the new cluster, log in to host by SSH, and read its version, nodes, roles and data size.
func oldCoreProbes(host, node string) []model.Step {
	reach := importCore.Command(host)
	probes := []model.Step{
		probeOldCore.Probe(node, reach).Tolerated().WithLimit(2 * time.Minute),
		probe.KatoOnOldCore(probeOldVersion, host, node, "version"),
		probe.KatoOnOldCore(probe.OldNodesID, host, node, "node list"),
		probe.KatoOnOldCore(probe.OldRolesID, host, node, "status"),
	}

	measure := probe.OnOldCore(probeOldData, host, node, "exec sh -c '"+measureCommand()+"'")
	measure.Limit = 10 * time.Minute
	return append(probes, measure)
}

// measureCommand returns a shell command that measures, for services and for droplets, the first directory that exists. The command
// contains no single quote, so that the caller can put it between single quotes.
func measureCommand() string {
	command := `s=; sudo -n true 2>/dev/null && s="sudo -n"; `
	for _, kind := range []string{"services", "droplets"} {
		command += "for d in " + strings.Join(precheck.DataDirs(kind), "/ ") +
			`/; do [ -d "$d" ] || continue; $s du -s -k "$d" 2>/dev/null || echo partly; break; done; `
	}
	return command + "exit 0"
}

// oldCoreSize returns how much data an import would copy from the main node of an old cluster, from the output of measureCommand.
func oldCoreSize(rs model.Results) importSize {
	measurement, _ := rs.Of(probeOldData, "")
	var bytes int64
	isPartial := false
	sizeCount := 0
	for _, line := range printed.Lines(measurement.Output) {
		// A line is either the word "partly", or du's output: a size in KiB and a path.
		words := strings.Fields(line)
		switch {
		case len(words) == 1 && words[0] == "partly":
			isPartial = true
		case len(words) == 2 && strings.HasPrefix(words[1], "/"):
			kib, err := strconv.ParseInt(words[0], 10, 64)
			isPlausible := kib >= 0 && kib < 1<<40
			if err != nil || !isPlausible {
				continue
			}

			bytes += kib << 10
			sizeCount++
			// Only two sizes are expected, for services and droplets. A sum of many could overflow.
			if sizeCount > 2 {
				return importSize{note: "alsbot couldn't measure the old core's data: it returned too many sizes."}
			}
		}
	}

	nodes, err := probe.IfComplete(probe.NodeListIn(rs, probe.OldNodesID))
	amount := prose.Size(bytes) + " of services and droplets"
	switch {
	case !measurement.OK() || bytes == 0:
		return importSize{note: "alsbot couldn't measure the old core's data: check there with `du`."}
	// The old cluster has, or may have, further nodes.
	case err != nil || len(nodes) > 1:
		return importSize{bytes: bytes, note: "The old core alone holds " + amount + "; the old cluster's other nodes weren't measured."}
	case isPartial:
		return importSize{bytes: bytes, note: "The old core holds at least " + amount + ": alsbot can't read all of it."}
	}

	return importSize{bytes: bytes, note: "The old cluster holds " + amount + "."}
}

// oldCoreFindings checks whether data can be imported from the main node (the core) of a running old cluster, and adds the findings to
// the plan. It returns the size of that data.
func oldCoreFindings(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) importSize {
	host := r.Arg(0)
	if blocker, isBlocked := oldCoreBlocker(rs, host, model.NodeName(importNode(r, c))); isBlocked {
		p.Findings.Add(blocker)
		return importSize{}
	}

	login, _ := rs.Of(probeOldCore, "")
	seen := model.KeyValues(login.Output)
	// "at" lists the addresses of the old core.
	addresses := append(strings.Fields(seen["at"]), host)
	isOwnNode := func(address string) bool {
		return !kato.IsLoopback(address) && slices.Contains(c.NodeNames(), c.CanonicalName(address))
	}
	if wholeCluster(r) && slices.ContainsFunc(addresses, isOwnNode) {
		p.Findings.Stop(host+" is a node of this cluster: an import would wipe its own source",
			model.Advise("Name the core of the old cluster.").NeedingOtherWords())
		return importSize{}
	}

	if seen["sudo"] != "ok" {
		p.Findings.Warn("sudo on "+host+" asks for a password, and some of kato's steps need sudo there",
			model.Advise("During the import, let the system user there use sudo without a password, with a file in /etc/sudoers.d, mode 0440."))
	}

	version, err := probe.ReadStep(rs, probeOldVersion, kato.ReadVersion)
	if err != nil {
		p.Findings.Warn("the version of the old core couldn't be read: "+err.Error(),
			model.Advise("Check that kato answers there: %s.", model.Typed("kato version")))
		version = "unknown"
	}

	p.Facts = append(p.Facts, model.Fact{Key: "old-version", Name: "old core's version", Value: version})

	roles := checkOldNodes(r, rs, addresses, p)
	serviceFindings(r, c, dataServiceNames(roles), "the old cluster", p)
	checkOldRoles(rs, roles, p)

	p.Notes = append(p.Notes, "People can still change things on the old core during the import. "+
		"To prevent this, first turn its maintenance mode on.")
	return oldCoreSize(rs)
}

// checkOldNodes returns the roles on the nodes of the old cluster. It stops the import of a whole cluster if the source, which has
// these addresses, is a node other than the old cluster's core.
func checkOldNodes(r model.Request, rs model.Results, addresses []string, p *model.Plan) (roles []model.RoleOnNode) {
	// After an error there are no nodes to check, but the import can still run.
	nodes, err := probe.IfComplete(probe.NodeListIn(rs, probe.OldNodesID))
	if err != nil {
		p.Findings.Warn("the old cluster's nodes couldn't be listed: "+err.Error(),
			model.Advise("Check that kato answers there: %s.", model.Typed("kato node list")))
	}

	// CoreOf returns model.Core if the list doesn't show which node is the core.
	core := model.CoreOf(nodes, "")
	mustBeCore := wholeCluster(r) && core != model.Core
	for _, node := range nodes {
		isSource := slices.Contains(addresses, node.IP)
		if mustBeCore && isSource && node.IP != core {
			p.Findings.Stop(r.Arg(0)+" isn't the core of the old cluster, "+core+" is", model.Advise("Name that one.").NeedingOtherWords())
		}
		for _, role := range node.Roles {
			roles = append(roles, model.RoleOnNode{Role: role, Node: node.IP})
		}
	}

	return roles
}

// dataServiceNames returns the names of those roles that hold the data of applications, such as mysql, each name once.
func dataServiceNames(roles []model.RoleOnNode) (services []string) {
	for _, role := range roles {
		if slices.Contains(archives.Services, role.Role) && !slices.Contains(services, role.Role) {
			services = append(services, role.Role)
		}
	}
	return services
}

// checkOldRoles adds a warning to the plan unless all these roles of the old cluster are known to run.
func checkOldRoles(rs model.Results, roles []model.RoleOnNode, p *model.Plan) {
	status, err := probe.IfComplete(probe.RolesIn(rs, probe.OldRolesID))
	if err != nil {
		p.Findings.Warn("the old cluster's roles couldn't be checked: "+err.Error(),
			model.Advise("Check that they run: %s there.", model.Typed("kato status")))
		return
	}

	down, starting := probe.NotRunning(status, roles)
	if notRunning := append(down, starting...); len(notRunning) > 0 {
		p.Findings.Warn("on the old cluster "+prose.List(notRunning)+": the import can't read stopped roles",
			model.Advise("Start them there first."))
	}
}

// oldCoreBlocker returns the finding that stops the import if ssh can't log in to the old core at host without a prompt, or if host
// is the very node from which ssh connects. from is the name of that node.
func oldCoreBlocker(rs model.Results, host, from string) (model.Finding, bool) {
	login, ran := rs.Of(probeOldCore, "")
	seen := model.KeyValues(login.Output)
	sshMessage := printed.Quotation(seen["said"], 160)
	stop := func(text string, fix model.Advice) (model.Finding, bool) {
		return model.Finding{Level: model.Stop, Text: text, Fix: fix}, true
	}

	switch seen["ssh"] {
	case "ok":
		if seen["same"] == "yes" {
			return model.Finding{Level: model.Stop, Text: host + " is " + from + " itself: an import would wipe its own source",
				Fix: model.Advise("Name the core of the old cluster.").NeedingOtherWords()}, true
		}
		return model.Finding{}, false
	case "none":
		return stop("there is no ssh on "+from, model.Advise("Export on the old core, copy the archive, and import that."))
	case "changed":
		return stop("the host key of "+host+" isn't the one that "+from+" knows",
			model.Advise("First find out why: the node was reinstalled, or someone is intercepting the connection. "+
				"Then correct ~/.ssh/known_hosts there."))
	case "strange":
		return stop("the host key of "+host+" is unknown on "+from+", and the import would hang at a prompt",
			model.Advise("As the system user on %s, run %s, and answer yes only if the fingerprint is the one that %s shows on the old core.",
				from, model.Typed("ssh "+shell.Names(host)), model.Typed("ssh-keygen -lf /etc/ssh/ssh_host_ecdsa_key.pub")))
	case "denied":
		return stop(host+" asks "+from+" for a password, and the import would hang",
			model.Advise("Copy the key there as the system user on %s: %s.", from, model.Typed("ssh-copy-id "+shell.Names(host))))
	case "unknown":
		return stop("the name "+host+" is unknown on "+from,
			model.Advise("Use a name or address that %s can resolve, or add it to /etc/hosts there.", from))
	case "away":
		return stop("the old core "+host+" is unreachable by SSH from "+from+": "+prose.TextOrNone(sshMessage),
			model.Advise("Check that it is up and that its firewall lets %s in on port 22.", from))
	}

	if reason, failed := failure.Why(login, failure.CleanExit); ran && failed {
		return reason.Finding, true
	}
	return stop("alsbot couldn't check whether "+from+" reaches the old core "+host, model.Advise("Try again."))
}

// serviceFindings compares the services in an import's source, such as mysql, with those that the nodes run (their roles). It warns of
// services that will be empty after the import, and of data that no node can take.
// inSource is nil if the source's services aren't known. sourceName is how the warnings refer to the source, such as "the archive".
func serviceFindings(r model.Request, c model.Cluster, inSource []string, sourceName string, p *model.Plan) {
	nodes := nodesToImportInto(r, c)
	hasRole := func(service string) bool {
		return slices.ContainsFunc(nodes, func(node kato.Node) bool { return slices.Contains(node.Roles, service) })
	}

	var empty []string
	for _, service := range archives.Services {
		isExpected := importsDataOf(r, service) && hasRole(service)
		if isExpected && !slices.Contains(inSource, service) {
			empty = append(empty, service)
		}
	}
	isKnownArchive := inSource != nil && (r.FromArchive() || r.FromBackup())
	if len(empty) > 0 && isKnownArchive && !isRehearsal(r) {
		p.Findings.Warn(sourceName+" seems to hold no data of "+prose.List(empty)+
			", although this cluster has such roles: these services will be empty",
			model.Advise("If anyone needs their data, use an archive that has it."))
	}

	for _, service := range inSource {
		if importsDataOf(r, service) && !hasRole(service) {
			warnOfMissingRole(c, nodes, service, sourceName, p)
		}
	}
}

// nodesToImportInto returns the nodes whose data an import replaces.
func nodesToImportInto(r model.Request, c model.Cluster) (nodes []kato.Node) {
	if wholeCluster(r) {
		return c.Nodes
	}

	for _, node := range c.Nodes {
		if c.StepNode(node.IP) == importNode(r, c) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// importsDataOf reports whether a role is a service that stores data, and the flags of an import include that data.
func importsDataOf(r model.Request, role string) bool {
	storesData := slices.Contains(archives.Services, role) && role != "memcached"
	return storesData && archives.Covers(r, role)
}

// warnOfMissingRole warns that an import's source contains data of a service, such as redis, that none of the importing nodes is known
// to run. kato skips such data. If that loss must fail the run, the function also notes the service in the plan for the verdict.
func warnOfMissingRole(c model.Cluster, nodes []kato.Node, service, sourceName string, p *model.Plan) {
	holdsData := sourceName + " seems to hold " + service
	fix := model.Advise("Add the role on a node with %s first.", model.Typed("kato role add "+shell.Names(service)))

	// A node whose roles couldn't be read may have the role.
	hasUnknownRoles := func(node kato.Node) bool { return len(node.Roles) == 0 }
	if slices.ContainsFunc(nodes, hasUnknownRoles) {
		p.Findings.Warn(holdsData+" data, and alsbot found no node here with that role: without one, it won't be imported", fix)
		return
	}

	// Whoever imports one node from a source with the whole cluster doesn't ask for the data of the other nodes.
	if len(c.NodesWith(service)) > 0 && !isExportOfNode(c, *p) {
		p.Findings.Warn(holdsData+" data, which belongs to another node: it won't be imported", model.Advice{})
		return
	}

	p.Note(judge.SubjectWithout, strings.TrimSpace(p.Noted(judge.SubjectWithout)+" "+service))
	if service == "rabbit" {
		fix = model.Advise("Data of RabbitMQ 2.4 needs the role rabbit, which is off by default: rabbit3 can't take it. First type %s.",
			c.Command("role", "add", "rabbit", "--node", "IP"))
	}
	p.Findings.Warn(holdsData+" data, but no node here has that role: the run will skip that data, and fail", fix)
}

// isExportOfNode reports whether a plan imports a recorded archive that `export node` made.
func isExportOfNode(c model.Cluster, p model.Plan) bool {
	sum := p.FactByKey("sha256").Value
	if sum == "" {
		return false
	}
	return slices.ContainsFunc(c.History.Archives, func(archive backups.Archive) bool {
		return archive.SHA256 == sum && archive.Operation == "export node"
	})
}
