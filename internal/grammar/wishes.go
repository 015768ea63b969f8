package grammar

import "strings"

// This file is the table of what people type without a manual. guess.go applies it.

// wish is something that people want, with the words in which they ask for it.
type wish struct {
	// words has lists with " + " between them. A text must have one word of each list, in any order.
	words string
	// onHosts and onALS are the commands that help on each kind of cluster, or "".
	onHosts, onALS string
	// names says where the words go that the table doesn't know. They may name a package, a service or a database.
	names place
	// advice has the command as %s. Without advice, a command that only reads runs at once, and others are offered.
	advice string
	// doesMore is true if the command does more than the words ask for, so that it gets no button.
	doesMore bool
}

// place is where a command takes a name.
type place int

const (
	nowhere    place = iota // A read ignores further words. A change gets no button, because they may limit what was meant.
	harmless                // The command ignores further words, and does no harm if they limit what was meant.
	asArgument              // The words are the command's arguments.
	asSeries                // One word is the value of --of, or a path is that of --file.
	asSchedule              // The name of a schedule is the argument, and further words don't matter.
)

// These lists have words with one meaning. A word may also be typed with a plural s.
const (
	asking = "list ls show see view get display print what whats which any check status state available pending waiting outstanding " +
		"missing due last latest newest recent did does was were is are has have when info ok need needed required"
	doing     = "now take make create run start do new trigger go"
	backingUp = "backup dump snapshot export archive copy copies"
	updating  = "patch patches patching patched update updating updated upgrade upgrading upgradable dist-upgrade full-upgrade install apply"
	fixes     = "cve security vulnerability vulnerabilities vulnerable vuln outdated uptodate package"
	rebooting = "reboot rebooting rebooted"
	undoing   = "undo rollback revert downgrade unpatch"
	databases = "database db"
	cron      = "cron" // This word may also name the service.
	timers    = cron + " schedule scheduled crontab cronjob timer nightly weekly"
	pausing   = "pause suspend disable snooze skip"
	resuming  = "resume unpause enable reenable continue"
	stopping  = "cancel stop abort kill halt"
	machines  = "host node server machine box boxes inventory fleet"
	trouble   = "status health healthy state ok okay good fine alive up down broken wrong problem issue trouble alert ping check disk " +
		"df space full fix repair why dead everything work working worked succeed succeeded successful"
)

// fillers mean nothing for a command. Those of a shell are among them.
const fillers = "a an the to of on in for from with and or at it its this that these those my me our us we i you your please pls plz can " +
	"could would should will want let lets how there be been just hey hi all every right asap again everything everywhere " +
	"os apt apt-get sudo systemctl service unit about up " + databases + " " +
	"still currently current am im going one each by time line past since"

// A change that is meant for later, or not for everything, gets no button.
const (
	later = "later tonight tomorrow morning evening weekend after before until hour minute " +
		"monday tuesday wednesday thursday friday saturday sunday"
	earlier    = "today yesterday night week month ago old older previous before"
	exceptions = "except but without skip"
	negations  = "not no dont never only " + exceptions
)

const (
	toInstall = "To install the security updates, type %s. For all updates, add --all."
	toBackUp  = "To take a backup, type %s."
)

// wishes has the more exact wishes first.
var wishes = []wish{
	{words: "approval approve request", onHosts: "approvals", onALS: "approvals"},

	{words: "log journal journalctl tail + " + cron, onHosts: "logs", names: asArgument},
	{words: "restart bounce + " + cron, onHosts: "restart", names: asArgument},

	{words: resuming, onHosts: "schedule resume", onALS: "schedule resume", names: asSchedule},
	{words: pausing, onHosts: "schedule pause", onALS: "schedule pause", names: asSchedule},
	{words: timers + " + " + stopping, onHosts: "schedule pause", onALS: "schedule pause", names: asSchedule},
	{words: "run trigger start + " + schedule, onHosts: "schedule run", onALS: "schedule run", names: asSchedule},
	{words: timers + " next upcoming planned", onHosts: "schedule list", onALS: "schedule list"},

	{words: "restore + test try verify check", onHosts: "backups rehearse latest", names: asSeries},
	{words: "restore + list ls show status history restores", onHosts: "runs"},
	{words: "restore recover undelete", onHosts: "backups restore latest", names: asSeries},
	{words: undoing + " + " + backingUp + " " + databases, onHosts: "backups restore latest", names: asSeries},
	{words: undoing, onHosts: "os undo", names: asArgument, advice: "To take an update back, type %s."},
	{words: "os + restore reset", onHosts: "os undo", onALS: "os undo", advice: "To take an update back, type %s."},
	{words: "os + " + undoing, onALS: "os undo", advice: "To take an update back, type %s."},

	{words: stopping, onHosts: "cancel", names: asArgument, advice: "To stop a run, type %s with its ID."},

	{words: "hold pin exclude blacklist ignore", onHosts: "os status",
		advice: "To hold a package back, add it to os.exclude in alsbot's config. To see what waits, type %s."},
	{words: "drain", onHosts: "status",
		advice: "alsbot drains a host only for its turn in a roll, with the steps of roll.drain. To see the hosts, type %s."},
	{words: "os apt apt-get package + remove purge uninstall", onHosts: "os status", onALS: "os status",
		advice: "No command removes a package that you name. Do that on the host. To see the installed versions, type %s."},

	{words: "log journal journalctl tail syslog", onHosts: "logs", onALS: "logs", names: asArgument},

	{words: backingUp + " + " + asking + " verify", onHosts: "backups", onALS: "backups", names: asSeries},
	{words: "backup dump snapshot + " + doing, onHosts: "backups take", onALS: "export cluster", names: harmless, advice: toBackUp},
	{words: "backups dumps snapshots", onHosts: "backups", onALS: "backups", names: asSeries},
	{words: "backup dump snapshot", onHosts: "backups take", onALS: "export cluster", names: harmless, advice: toBackUp},

	{words: "changed change + what whats", onHosts: "changes", onALS: "changes"},
	{words: "who history + patched updated upgraded installed rebooted restarted changed", onHosts: "changes", onALS: "changes"},
	{words: "failed failure failing + run job last " + earlier, onHosts: "runs failed", onALS: "runs failed"},
	{words: "runs history happened happening activity queue job progress", onHosts: "runs", onALS: "runs"},
	{words: "run + " + asking, onHosts: "runs", onALS: "runs"},
	{words: "running doing + what whats anything", onHosts: "runs", onALS: "runs"},

	{words: rebooting + " + " + asking, onHosts: "os status", onALS: "os status"},
	{words: rebooting + " + all everything " + host, onHosts: "os reboot --all", onALS: "os reboot --all"},
	{words: rebooting, onHosts: "os reboot", onALS: "os reboot"},
	{words: "restart bounce + " + machines, onHosts: "os reboot"},
	{words: "restart bounce", onHosts: "restart", onALS: "restart", names: asArgument},
	{words: "reload", onHosts: "restart", names: asArgument, doesMore: true, advice: "alsbot reloads no service. To restart it, type %s."},

	{words: "os apt apt-get + upgrade dist-upgrade full-upgrade install", onHosts: "os patch", onALS: "os patch", names: asArgument,
		advice: toInstall},
	{words: "apt apt-get + update list", onHosts: "os status", onALS: "os status"},
	{words: updating + " + " + asking, onHosts: "os status", onALS: "patch status", names: asArgument},
	{words: "install apply " + doing + " + " + updating + " " + fixes, onHosts: "os patch", names: asArgument, advice: toInstall},
	{words: "patches updates upgrades", onHosts: "os status", names: asArgument},
	{words: "patch upgrade", onHosts: "os patch", names: asArgument, advice: toInstall},
	{words: "update + all everything " + machines + " " + named, onHosts: "os patch", names: asArgument, advice: toInstall},
	{words: fixes, onHosts: "os status", onALS: "os status", names: asArgument},
	{words: "update version", onHosts: "os status", names: asArgument},
	{words: "os + update", onALS: "os status"},

	{words: "report summary digest", onHosts: "daily"},
	{words: "error + " + host, onHosts: "logs", names: asArgument},
	{words: "uptime load top htop cpu memory ram free", onHosts: "uptime", onALS: "uptime"},
	{words: "pending waiting waits", onHosts: "approvals", onALS: "approvals"},
	{words: "help command usage manual man ?", onHosts: "help", onALS: "help"},
	{words: "what + can", onHosts: "help", onALS: "help"},
	{words: trouble + " failed failing error overview dashboard", onHosts: "status", onALS: "status"},
	{words: machines + " list ls", onHosts: "nodes", onALS: "nodes"},
	{words: "how what whats + going thing " + host, onHosts: "status", onALS: "status"},
	{words: host, onHosts: "status"},
}

// The table's lists may have these, which stand for the name of a host or a schedule, and for a host's or any unknown name.
const (
	host     = "<host>"
	schedule = "<schedule>"
	named    = "<name>"
)

// phrases are several words with the meaning of one.
var phrases = strings.NewReplacer(" back up ", " backup ", " backed up ", " backup ", " roll back ", " rollback ", " take back ", " undo ",
	" up to date ", " uptodate ", " turn off ", " pause ", " turn on ", " resume ")
