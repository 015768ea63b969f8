package als

import (
	_ "embed" // the script that runs on a node
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
)

// An import from a running old core: kato logs in there from the new core by
// SSH. A question from ssh or sudo on the way would have no answer, after the
// new cluster is wiped. So the plan probes the whole way first.

//go:embed node/import_core.sh
var importCore string

var (
	probeOldCore    = stepID{"old-core", "reach the old core"}
	probeOldVersion = stepID{"old-version", "read the old core's version"}
	probeOldNodes   = stepID{"old-nodes", "list the old cluster's nodes"}
	probeOldRoles   = stepID{"old-roles", "list the old cluster's roles"}
	probeOldData    = stepID{"old-data", "measure what the old core holds"}
)

// oldCoreProbes returns the probes of the old core, made from a node of the
// new cluster.
func oldCoreProbes(host, node string) []Step {
	probes := []Step{probeOldCore.probe(node, script(importCore, "alsbot-old-core", host)).tolerated().within(2 * time.Minute)}
	for _, l := range []struct {
		id   stepID
		kato string
	}{{probeOldVersion, "version"}, {probeOldNodes, "node list"}, {probeOldRoles, "status"}} {
		probes = append(probes, katoOnOldCore(l.id, host, node, l.kato))
	}
	measure := onOldCore(probeOldData, host, node, "exec sh -c '"+oldDataWords()+"'")
	measure.Limit = 10 * time.Minute
	return append(probes, measure)
}

func katoOnOldCore(id stepID, host, node, words string) Step {
	return onOldCore(id, host, node, `exec bash -lc 'PATH="$HOME/bin:$PATH"; kato `+words+`'`)
}

// onOldCore returns a probe that runs words in the old core's shell. The words
// contain nothing that a person typed.
func onOldCore(id stepID, host, node, words string) Step {
	return id.probe(node, []string{"ssh", "-n", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=10", "--",
		host, words}).tolerated()
}

// oldDataWords returns the shell words that measure, for services and for
// droplets, the first directory that exists. They contain no single quote.
func oldDataWords() string {
	words := `s=; sudo -n true 2>/dev/null && s="sudo -n"; `
	for _, what := range []string{"services", "droplets"} {
		words += "for d in " + strings.Join(oldPlaces(what),
			"/ ") + `/; do [ -d "$d" ] || continue; $s du -s -k "$d" 2>/dev/null || echo partly; break; done; `
	}
	return words + "exit 0"
}

// oldCoreHolds returns how much data the old core has for an import.
func oldCoreHolds(rs Results) importSize {
	probe, _ := rs.find(probeOldData, "")
	var bytes int64
	partly, sizes := false, 0
	for _, l := range kato.Lines(probe.Output) {
		words := strings.Fields(l)
		switch {
		case len(words) == 1 && words[0] == "partly":
			partly = true
		case len(words) == 2 && strings.HasPrefix(words[1], "/"):
			if kb, err := strconv.ParseInt(words[0], 10, 64); err == nil && kb >= 0 && kb < 1<<40 {
				bytes, sizes = bytes+kb<<10, sizes+1
			}
			if sizes > 2 { // one of services, one of droplets; a sum of many could overflow
				return importSize{words: "alsbot couldn't measure the old core's data: it returned too many sizes."}
			}
		}
	}
	nodes, err := whole(nodeListIn(rs, probeOldNodes))
	held := size(bytes) + " of services and droplets"
	switch {
	case !probe.OK() || bytes == 0:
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
func oldCoreFindings(r Request, c Cluster, rs Results, p *Plan) importSize {
	host := r.Arg(0)
	if f, bad := oldCoreReach(rs, host, nodeWords(importNode(r, c))); bad {
		p.Findings.add(f)
		return importSize{}
	}
	probe, _ := rs.find(probeOldCore, "")
	seen := keyValues(probe.Output)
	at := append(strings.Fields(seen["at"]), host)
	if wholeCluster(r) && slices.ContainsFunc(at,
		func(ip string) bool { return !kato.IsLoopback(ip) && slices.Contains(c.ips(), c.machine(ip)) }) {
		p.Findings.stop(host+" is a node of this cluster: an import would wipe its own source",
			Advise("Name the core of the old cluster.").rewording())
		return importSize{}
	}
	if seen["sudo"] != "ok" {
		p.Findings.warn("sudo on "+host+" asks for a password, and some of kato's steps need sudo there",
			Advise("During the import, let the system user there use sudo without a password, with a file in /etc/sudoers.d, mode 0440."))
	}
	version, err := readStep(rs, probeOldVersion, kato.ReadVersion)
	if err != nil {
		p.Findings.warn("the version of the old core couldn't be read: "+err.Error(),
			Advise("Check that kato answers there: %s.", Typed("kato version")))
		version = "unknown"
	}
	p.Facts = append(p.Facts, Fact{"old-version", "old core's version", version})
	nodes, err := whole(nodeListIn(rs, probeOldNodes))
	if err != nil {
		p.Findings.warn("the old cluster's nodes couldn't be listed: "+err.Error(),
			Advise("Check that kato answers there: %s.", Typed("kato node list")))
	}
	var held []string
	var pairs []roleOn
	core := CoreOf(nodes, "")
	for _, n := range nodes {
		if wholeCluster(r) && slices.Contains(at, n.IP) && core != n.IP && core != Core {
			p.Findings.stop(host+" isn't the core of the old cluster, "+core+" is", Advise("Name that one.").rewording())
		}
		for _, role := range n.Roles {
			pairs = append(pairs, roleOn{role, n.IP})
			if slices.Contains(services, role) && !slices.Contains(held, role) {
				held = append(held, role)
			}
		}
	}
	heldFindings(r, c, held, "the old cluster", p)
	status, err := whole(rolesIn(rs, probeOldRoles))
	if err != nil {
		p.Findings.warn("the old cluster's roles couldn't be checked: "+err.Error(),
			Advise("Check that they run: %s there.", Typed("kato status")))
	} else if down, moving := notRunning(status, pairs); len(down)+len(moving) > 0 {
		p.Findings.warn("on the old cluster "+list(append(down, moving...))+": the import can't read stopped roles",
			Advise("Start them there first."))
	}
	p.Notes = append(p.Notes, "People can still change things on the old core during the import. "+
		"To prevent this, first turn its maintenance mode on.")
	return oldCoreHolds(rs)
}

// oldCoreReach returns the finding that stops the import if ssh does not reach
// the old core without a question.
func oldCoreReach(rs Results, host, from string) (Finding, bool) {
	probe, ok := rs.find(probeOldCore, "")
	seen := keyValues(probe.Output)
	said := kato.Quotation(seen["said"], 160)
	stop := func(text string, fix Advice) (Finding, bool) { return Finding{Level: Stop, Text: text, Fix: fix}, true }
	switch seen["ssh"] {
	case "ok":
		if seen["same"] == "yes" {
			return Finding{Level: Stop, Text: host + " is " + from + " itself: an import would wipe its own source",
				Fix: Advise("Name the core of the old cluster.").rewording()}, true
		}
		return Finding{}, false
	case "none":
		return stop("there is no ssh on "+from, Advise("Export on the old core, copy the archive, and import that."))
	case "changed":
		return stop("the host key of "+host+" isn't the one that "+from+" knows",
			Advise("First find out why: the node was reinstalled, or someone is intercepting the connection. "+
				"Then correct ~/.ssh/known_hosts there."))
	case "strange":
		return stop("the host key of "+host+" is unknown on "+from+", and the import would hang at a prompt",
			Advise("As the system user on %s, run %s, and answer yes only if the fingerprint is the one that %s shows on the old core.", from,
				Typed("ssh "+host), Typed("ssh-keygen -lf /etc/ssh/ssh_host_ecdsa_key.pub")))
	case "denied":
		return stop(host+" asks "+from+" for a password, and the import would hang",
			Advise("Copy the key there as the system user on %s: %s.", from, Typed("ssh-copy-id "+host)))
	case "unknown":
		return stop("the name "+host+" is unknown on "+from,
			Advise("Use a name or address that %s can resolve, or add it to /etc/hosts there.", from))
	case "away":
		return stop("the old core "+host+" is unreachable by SSH from "+from+": "+orNoneText(said),
			Advise("Check that it is up and that its firewall lets %s in on port 22.", from))
	}
	if f, bad := whyFailed(probe, cleanExit); ok && bad {
		return f.Finding, true
	}
	return stop("alsbot couldn't check whether "+from+" reaches the old core "+host, Advise("Try again."))
}

// heldFindings warns of services whose data no role of the cluster can take, and of roles for which
// an archive has no data. memcached keeps none; a held of nil isn't known.
func heldFindings(r Request, c Cluster, held []string, who string, p *Plan) {
	nodes := c.Nodes
	if r.Operation == "import node" {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n kato.Node) bool { return c.at(n.IP) != importNode(r, c) })
	}
	unread := slices.ContainsFunc(nodes, func(n kato.Node) bool { return len(n.Roles) == 0 })
	here := func(service string) bool {
		return slices.ContainsFunc(nodes, func(n kato.Node) bool { return slices.Contains(n.Roles, service) })
	}
	empty := slices.DeleteFunc(slices.Clone(services), func(s string) bool {
		return s == "memcached" || slices.Contains(held, s) || !covers(r, s) || !here(s)
	})
	if len(empty) > 0 && held != nil && (fromArchive(r) || fromBackup(r)) && !r.rehearses() {
		p.Findings.warn(who+" seems to hold no data of "+list(empty)+", although this cluster has such roles: these services will be empty",
			Advise("If anyone needs their data, use an archive that has it."))
	}
	for _, service := range held {
		if !slices.Contains(services, service) || here(service) {
			continue
		}
		fix := Advise("Add the role on a node with %s first.", Typed("kato role add "+service))
		if unread { // one of them may have it
			p.Findings.warn(who+" seems to hold "+service+" data, and alsbot found no node here with that role: without one, it won't be imported",
				fix)
			continue
		}
		p.note(factWithout, strings.TrimSpace(p.noted(factWithout)+" "+service))
		if service == "rabbit" {
			fix = Advise("Data of RabbitMQ 2.4 needs the role rabbit, which is off by default: rabbit3 can't take it. First type %s.",
				c.command("role", "add", "rabbit", "--node", "IP"))
		}
		p.Findings.warn(who+" seems to hold "+service+" data, but no node here has that role: it won't be imported", fix)
	}
}
