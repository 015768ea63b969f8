package baseline

import (
	"fmt"
)

// Part is the name of one part of a baseline. In roll.ignore, it stands for the whole part.
type Part string

// The parts.
const (
	PartServices   Part = "services"
	PartContainers Part = "containers"
	PartOneshots   Part = "oneshots"
	PartOnDemand   Part = "on-demand"
	PartUnits      Part = "units"
	PartPorts      Part = "ports"
	PartAddresses  Part = "addresses"
	PartSockets    Part = "sockets"
	PartConfigs    Part = "configs"
	PartLogins     Part = "logins"
	PartSites      Part = "sites"
	PartFirewall   Part = "firewall"
	PartForwarding Part = "forwarding"
	PartMounts     Part = "mounts"
	PartBindMounts Part = "bind-mounts"
	PartDisks      Part = "disks"
)

// part says how one part of a baseline is read, taken, compared, prechecked and described. A function is nil if it has nothing to do.
type part struct {
	name     Part
	read     func(*Observation, sections)
	take     func(*Baseline, Observation, Rules)
	compare  func(Baseline, Observation, Patterns) []Loss
	precheck func(Observation, Rules) []RestartRisk

	// losses contains the words for the part's losses. A kind that is missing here gets the words of the first part that has the kind.
	losses map[LossKind]Words
	risks  map[RiskKind]Words
	gaps   map[Gap]string // gaps contains a clause for each gap, with the placeholder {where}.
}

// parts is the table of all parts. They are read and taken in this order, so a row may use what earlier rows found.
var parts = []part{{
	name: PartServices, take: takeAs(PartServices), compare: compareAs(PartServices), precheck: precheckDisabled(PartServices),
	losses: map[LossKind]Words{
		Unreadable:  {Clause: "alsbot can't read the services {where}: {detail}", Fix: "Check {host}.", Key: Observe},
		Crashing:    {Clause: "{name} keeps crashing {where}"},
		Failed:      {Clause: "{name} didn't come back {where}"},
		Stopped:     {Clause: "{name} didn't come back {where}"},
		Starting:    {Clause: "{name} is still starting {where}", Fix: "Check {host}.", Key: Observe},
		Missing:     {Clause: "{name} no longer exists {where}", Fix: "Install it again on {host}."},
		Removed:     {Clause: "{name} no longer exists {where}, and another service has taken its place"},
		Renamed:     {Clause: "{name} is now called {detail} {where}"},
		Moved:       {Clause: "{name} was stopped {where}, and now runs on {detail}"},
		SwitchedOff: {Clause: "{name} was stopped and disabled {where}, and not by an update"},
	},
	risks: map[RiskKind]Words{
		NotEnabled: {Clause: "No boot would start {name} {where}", Fix: "Run %s there", Command: "systemctl enable {plain}"},
	},
	gaps: map[Gap]string{
		NoSystemd: "Services, ports and mounts can't be compared {where}: no systemd",
		TooMany:   "Services, ports and mounts can't be compared {where}: too many units",
	},
}, {
	name: PartContainers, read: (*Observation).readContainers, take: takeAs(PartContainers), compare: Baseline.compareContainers,
	precheck: Observation.precheckContainers,
	losses: map[LossKind]Words{
		Silent:   {Clause: "Docker doesn't answer {where}", Fix: "Check Docker on {host}.", Key: Observe},
		Crashing: {Clause: "{name} keeps restarting {where}", Fix: "Repair {name} on {host}."},
		Failed: {Clause: "{name} didn't come back {where}", Fix: "Repair it, and run %s on {host}.", Command: "docker start {plain}",
			Retried: "Docker had failed to start"},
		Stopped:   {Clause: "{name} didn't come back {where}", Fix: "Run %s on {host}.", Command: "docker start {plain}"},
		Missing:   {Clause: "{name} no longer exists {where}", Fix: "Create it again on {host}."},
		Unhealthy: {Clause: "{name} fails its health check {where}", Fix: "Repair {name} on {host}.", Key: Observe},
		Unstarted: {Clause: "{name} has no restart policy, and stopped with Docker {where}",
			Fix: "Run %s on {host}. Give it a restart policy on each host before you go on.", Command: "docker start {plain}"},
		Ended: {Clause: "{name} has ended by itself {where}, with status 0"},
	},
	risks: map[RiskKind]Words{
		NoPolicy: {Clause: "No restart policy would start {name} again {where}", Fix: "Run %s there",
			Command: "docker update --restart unless-stopped {plain}"},
	},
	gaps: map[Gap]string{
		DockerHangs: "Containers can't be read {where}: Docker didn't answer in 10 s",
		DockerFails: "Containers can't be read {where}: the command docker failed",
	},
}, {
	name: PartOneshots, take: takeAs(PartOneshots), compare: compareAs(PartOneshots), precheck: precheckDisabled(PartOneshots),
}, {
	name: PartOnDemand, take: takeAs(PartOnDemand), compare: compareAs(PartOnDemand), precheck: Observation.precheckSocketUnits,
}, {
	name: PartUnits, take: (*Baseline).takeUnits, compare: Baseline.compareUnits,
}, {
	name: PartPorts, read: (*Observation).readPorts, take: (*Baseline).takePorts, compare: Baseline.comparePorts,
	losses: map[LossKind]Words{
		PortClosed: {Clause: "{name} no longer accepts connections to port {port} {where}", Entry: "{port}"},
	},
	gaps: map[Gap]string{NoPorts: "Ports can't be compared {where}: no ss that names their services"},
}, {
	name: PartAddresses, read: (*Observation).readAddresses, take: (*Baseline).takeAddresses, compare: Baseline.compareAddresses,
	losses: map[LossKind]Words{
		AddressGone: {Clause: "the address {name} is missing {where}", Fix: "Bring it up on {host}, and restart what listens on it."},
		AddressClosed: {Clause: "{name} no longer listens on port {port} of {detail} {where}", Entry: "{detail}",
			Retried: "had started before its address was up"},
	},
}, {
	name: PartSockets, read: (*Observation).readSockets, take: (*Baseline).takeSockets, compare: Baseline.compareSockets,
	losses: map[LossKind]Words{
		SocketGone: {Clause: "{name} no longer listens on {detail} {where}", Entry: "{detail}"},
	},
}, {
	name: PartConfigs, read: (*Observation).readConfigTests, compare: Baseline.compareConfigs, precheck: Observation.precheckConfigs,
	losses: map[LossKind]Words{
		ConfigFails: {Clause: "{name} no longer passes its config test {where}: {quotation}",
			Fix: "Repair the config on {host}. Do not restart {name} before that."},
	},
	risks: map[RiskKind]Words{
		BadConfig: {Clause: "The config of {name} fails its test {where}: {quotation}", Fix: "Repair the config"},
	},
}, {
	name: PartLogins, read: (*Observation).readUsers, take: (*Baseline).takePrograms, compare: Baseline.comparePrograms,
	precheck: Observation.precheckPrograms,
	losses: map[LossKind]Words{
		ProgramGone: {Clause: "the program {name} no longer listens on port {port} {where}", Fix: "Start it again on {host}.",
			Entry: "{port}"},
	},
	risks: map[RiskKind]Words{
		ByLogin: {Clause: "A login has started {name} on port {port} {where}, and nothing would start it again",
			Fix: "Run it as an enabled unit of systemd", Entry: "{port}"},
		ByUser: {Clause: "No boot would start {detail}'s service {name} on port {port} {where}", Fix: "Run %s there",
			Command: "loginctl enable-linger {detail}; " +
				"runuser -u {detail} -- env XDG_RUNTIME_DIR=/run/user/$(id -u {detail}) systemctl --user enable {plain}", Entry: "{port}"},
	},
}, {
	name: PartSites, read: (*Observation).readSites, take: (*Baseline).takeSites, compare: Baseline.compareSites,
	losses: map[LossKind]Words{
		SiteFails:   {Clause: "{name} answers {is}{path} {where}, and answered {was} before", Fix: repairSite},
		SiteSilent:  {Clause: "{name} doesn't answer {where}, and answered {was} before", Fix: repairSite},
		Unsteady:    {Clause: "{name} fails some of its requests {where}, and failed none before", Fix: repairSite},
		SiteUnasked: {Clause: "{name} can no longer be asked {where}", Fix: "Check that perl and apt work on {host}."},
		Moved:       {Clause: "{name} wasn't asked {where}, because its address has left that host"},
		Expected:    {Clause: "{name} answers {is} {where}, probably for lack of a service that needn't be back"},
	},
	gaps: map[Gap]string{NoSites: "Sites can't be asked {where}: perl has failed"},
}, {
	name: PartFirewall, read: (*Observation).readTables, take: (*Baseline).takeTables, compare: Baseline.compareTables,
	losses: map[LossKind]Words{
		TableGone: {Clause: "the firewall has lost its table {detail} {name} {where}", Fix: reloadRules},
		InputGone: {Clause: "the firewall's table {detail} {name} has lost its rules for input {where}", Fix: reloadRules},
	},
	gaps: map[Gap]string{NoFirewall: "The firewall can't be compared {where}: nft or iptables-save failed"},
}, {
	name: PartForwarding, read: (*Observation).readForwarding, take: (*Baseline).takeForwarding, compare: Baseline.compareForwarding,
	losses: map[LossKind]Words{
		ForwardingOff: {Clause: "forwarding is off {where}, and was on before", Entry: string(PartForwarding),
			Fix:     "Run %s on {host}. Set that in /etc/sysctl.d on each host, and remove any line there that sets it to 0.",
			Command: "sysctl -w {plain}=1"},
	},
}, {
	name: PartMounts, read: (*Observation).readMounts, take: (*Baseline).takeMounts, compare: Baseline.compareMounts,
	precheck: Observation.precheckMounts,
	losses: map[LossKind]Words{
		Unmounted: {Clause: "{name} isn't mounted {where}",
			Fix: "Mount {name} on {host}, restart the services that use it, and check its line in /etc/fstab."},
	},
	risks: map[RiskKind]Words{
		HandMount: {Clause: "{name} is mounted by hand {where}", Fix: "Add {name} to /etc/fstab without noauto",
			IfRebooted: "It is gone after the reboot, and the roll then stops"},
	},
	gaps: map[Gap]string{NoMounts: fmt.Sprint("Mounts can't be compared {where}: no findmnt, or more than ", MaxMounts)},
}, {
	name: PartBindMounts, read: (*Observation).readBindMounts, take: (*Baseline).takeBindMounts, compare: Baseline.compareBindMounts,
	losses: map[LossKind]Words{
		StaleMount: {Clause: "{name} no longer sees the host's {detail} {where}", Fix: "Run %s on {host}.",
			Command: "docker restart {plain}", Entry: "{detail}", Retried: "had a stale mount"},
	},
}, {
	name: PartDisks, read: (*Observation).readCrypttab, precheck: Observation.precheckPassphrases,
	risks: map[RiskKind]Words{
		Passphrase: {Clause: "The disk {name} may ask for a passphrase {where}", Fix: "Give it a key in /etc/crypttab",
			IfRebooted: "A reboot may then wait at the console"},
	},
}}

const repairSite = "Repair {name} on {host}."

const reloadRules = "Load the rules again on {host}, so that a boot loads them too. Docker loads its own when it restarts."
