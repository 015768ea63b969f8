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

// oldCoreProbes returns the probes of the old core, made from a node of the
// new cluster.
func oldCoreProbes(host, node string) []model.Step {
	reach := importCore.Command(host)
	probes := []model.Step{probeOldCore.Probe(node, reach).Tolerated().WithLimit(2 * time.Minute)}
	for _, l := range []struct {
		id   model.StepID
		kato string
	}{{probeOldVersion, "version"}, {probe.OldNodesID, "node list"}, {probe.OldRolesID, "status"}} {
		probes = append(probes, probe.KatoOnOldCore(l.id, host, node, l.kato))
	}

	measure := probe.OnOldCore(probeOldData, host, node, "exec sh -c '"+measureCommand()+"'")
	measure.Limit = 10 * time.Minute
	return append(probes, measure)
}

// measureCommand returns a shell command that measures, for services and for droplets, the first directory that exists. It contains
// no single quote.
func measureCommand() string {
	words := `s=; sudo -n true 2>/dev/null && s="sudo -n"; `
	for _, what := range []string{"services", "droplets"} {
		words += "for d in " + strings.Join(precheck.DataDirs(what), "/ ") +
			`/; do [ -d "$d" ] || continue; $s du -s -k "$d" 2>/dev/null || echo partly; break; done; `
	}
	return words + "exit 0"
}

// oldCoreSize returns how much data the old core has for an import.
func oldCoreSize(rs model.Results) importSize {
	probed, _ := rs.Of(probeOldData, "")
	var bytes int64
	partly := false
	sizes := 0

	for _, l := range printed.Lines(probed.Output) {
		words := strings.Fields(l)
		switch {
		case len(words) == 1 && words[0] == "partly":
			partly = true
		case len(words) == 2 && strings.HasPrefix(words[1], "/"):
			if kb, err := strconv.ParseInt(words[0], 10, 64); err == nil && kb >= 0 && kb < 1<<40 {
				bytes += kb << 10
				sizes++
			}
			// Only two sizes are expected, for services and droplets. A sum of many could overflow.
			if sizes > 2 {
				return importSize{words: "alsbot couldn't measure the old core's data: it returned too many sizes."}
			}
		}
	}

	nodes, err := probe.IfComplete(probe.NodeListIn(rs, probe.OldNodesID))
	held := prose.Size(bytes) + " of services and droplets"
	switch {
	case !probed.OK() || bytes == 0:
		return importSize{words: "alsbot couldn't measure the old core's data: check there with `du`."}
	case err != nil || len(nodes) > 1:
		return importSize{bytes: bytes, words: "The old core alone holds " + held + "; the old cluster's other nodes weren't measured."}
	case partly:
		return importSize{bytes: bytes, words: "The old core holds at least " + held + ": alsbot can't read all of it."}
	}

	return importSize{bytes: bytes, words: "The old cluster holds " + held + "."}
}

// oldCoreFindings checks the old core against what an import needs, and
// returns how much data it has.
func oldCoreFindings(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) importSize {
	host := r.Arg(0)
	if f, bad := oldCoreReach(rs, host, model.NodeName(importNode(r, c))); bad {
		p.Findings.Add(f)
		return importSize{}
	}

	probed, _ := rs.Of(probeOldCore, "")
	seen := model.KeyValues(probed.Output)
	at := append(strings.Fields(seen["at"]), host)
	isOwnNode := func(address string) bool {
		return !kato.IsLoopback(address) && slices.Contains(c.NodeNames(), c.CanonicalName(address))
	}
	if wholeCluster(r) && slices.ContainsFunc(at, isOwnNode) {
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
	nodes, err := probe.IfComplete(probe.NodeListIn(rs, probe.OldNodesID))
	if err != nil {
		p.Findings.Warn("the old cluster's nodes couldn't be listed: "+err.Error(),
			model.Advise("Check that kato answers there: %s.", model.Typed("kato node list")))
	}

	var held []string
	var pairs []model.RoleOnNode
	core := model.CoreOf(nodes, "")
	for _, n := range nodes {
		// The host is a node of the old cluster but not its core. model.Core would mean that the list doesn't tell which node that is.
		if wholeCluster(r) && slices.Contains(at, n.IP) && core != n.IP && core != model.Core {
			p.Findings.Stop(host+" isn't the core of the old cluster, "+core+" is", model.Advise("Name that one.").NeedingOtherWords())
		}
		for _, role := range n.Roles {
			pairs = append(pairs, model.RoleOnNode{Role: role, Node: n.IP})
			if slices.Contains(archives.Services, role) && !slices.Contains(held, role) {
				held = append(held, role)
			}
		}
	}

	serviceFindings(r, c, held, "the old cluster", p)
	status, err := probe.IfComplete(probe.RolesIn(rs, probe.OldRolesID))
	if err != nil {
		p.Findings.Warn("the old cluster's roles couldn't be checked: "+err.Error(),
			model.Advise("Check that they run: %s there.", model.Typed("kato status")))
	} else if down, moving := probe.NotRunning(status, pairs); len(down)+len(moving) > 0 {
		p.Findings.Warn("on the old cluster "+prose.List(append(down, moving...))+": the import can't read stopped roles",
			model.Advise("Start them there first."))
	}

	p.Notes = append(p.Notes, "People can still change things on the old core during the import. "+
		"To prevent this, first turn its maintenance mode on.")
	return oldCoreSize(rs)
}

// oldCoreReach returns the finding that stops the import if ssh does not reach
// the old core without a question.
func oldCoreReach(rs model.Results, host, from string) (model.Finding, bool) {
	probe, ok := rs.Of(probeOldCore, "")
	seen := model.KeyValues(probe.Output)
	said := printed.Quotation(seen["said"], 160)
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
		return stop("the old core "+host+" is unreachable by SSH from "+from+": "+prose.TextOrNone(said),
			model.Advise("Check that it is up and that its firewall lets %s in on port 22.", from))
	}

	if f, bad := failure.Why(probe, failure.CleanExit); ok && bad {
		return f.Finding, true
	}
	return stop("alsbot couldn't check whether "+from+" reaches the old core "+host, model.Advise("Try again."))
}

// serviceFindings warns of services whose data no role of the cluster can take, and of roles for which the source has no data. held
// lists the services in the source, and is nil if they aren't known. memcached keeps no data.
func serviceFindings(r model.Request, c model.Cluster, held []string, who string, p *model.Plan) {
	nodes := c.Nodes
	if r.Operation == "import node" {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n kato.Node) bool { return c.StepNode(n.IP) != importNode(r, c) })
	}
	unread := slices.ContainsFunc(nodes, func(n kato.Node) bool { return len(n.Roles) == 0 })
	here := func(service string) bool {
		return slices.ContainsFunc(nodes, func(n kato.Node) bool { return slices.Contains(n.Roles, service) })
	}
	empty := slices.DeleteFunc(slices.Clone(archives.Services), func(s string) bool {
		return s == "memcached" || slices.Contains(held, s) || !archives.Covers(r, s) || !here(s)
	})
	if len(empty) > 0 && held != nil && (r.FromArchive() || r.FromBackup()) && !isRehearsal(r) {
		p.Findings.Warn(who+" seems to hold no data of "+prose.List(empty)+
			", although this cluster has such roles: these services will be empty",
			model.Advise("If anyone needs their data, use an archive that has it."))
	}
	for _, service := range held {
		hasWantedData := slices.Contains(archives.Services, service) && service != "memcached" && archives.Covers(r, service)
		if !hasWantedData || here(service) {
			continue
		}
		fix := model.Advise("Add the role on a node with %s first.", model.Typed("kato role add "+shell.Names(service)))
		// A node whose roles couldn't be read may have the role.
		if unread {
			p.Findings.Warn(who+" seems to hold "+service+" data, and alsbot found no node here with that role: without one, it won't be imported",
				fix)
			continue
		}
		// Whoever imports one node from a source with the whole cluster doesn't ask for the data of the other nodes.
		if len(c.NodesWith(service)) > 0 && !isExportOfNode(c, *p) {
			p.Findings.Warn(who+" seems to hold "+service+" data, which belongs to another node: it won't be imported", model.Advice{})
			continue
		}

		p.Note(judge.SubjectWithout, strings.TrimSpace(p.Noted(judge.SubjectWithout)+" "+service))
		if service == "rabbit" {
			fix = model.Advise("Data of RabbitMQ 2.4 needs the role rabbit, which is off by default: rabbit3 can't take it. First type %s.",
				c.Command("role", "add", "rabbit", "--node", "IP"))
		}
		p.Findings.Warn(who+" seems to hold "+service+" data, but no node here has that role: the run will skip that data, and fail", fix)
	}
}

// isExportOfNode reports whether a plan imports a recorded archive that `export node` has made.
func isExportOfNode(c model.Cluster, p model.Plan) bool {
	sum := p.FactByKey("sha256").Value
	return sum != "" && slices.ContainsFunc(c.History.Archives, func(a backups.Archive) bool {
		return a.SHA256 == sum && a.Operation == "export node"
	})
}
