package grammar

import "strings"

// This file is the table of what people type without a manual. guess.go applies it.

// synonym maps the words in which people ask for something to the command that helps.
type synonym struct {
	// words contains lists with " + " between them. A text must contain one word of each list, in any order.
	words string
	// answers contains further words that the command accounts for. Any other word keeps a guess from running.
	answers string
	// onHosts and onALS are the commands that help on each kind of cluster, or "".
	onHosts, onALS string
	// names says where the words go that the table doesn't know. They may name a package, a service or a database.
	names place
	// advice is a sentence with %s for the command. Without advice, a command that only reads may run at once. Other commands are
	// only offered.
	advice string
	// doesMore is true if the command does more than the words ask for, so that it gets no button.
	doesMore bool
	// alone is true if the entry matches only a text that has no host, no flag, and no other word of meaning.
	alone bool
}

// place is where a command takes a name.
type place int

const (
	nowhere    place = iota // With further words, a change gets no button, because they may limit what was meant.
	harmless                // The command does no harm if further words limit what was meant.
	asArgument              // The words are the command's arguments.
	asSeries                // One word is the value of --of, or a path is that of --file.
	asSchedule              // The name of a schedule is the argument, and further words don't matter.
)

// Each of these lists contains words with one meaning. A word may also be typed with a plural s.
const (
	listing = "list ls"
	// The auxiliaries are never the name of a package or a service.
	auxiliaries = "did does do was were is are has have"
	showing     = listing + " show see view get display print tell give what whats which any check status state info " + auxiliaries
	waiting     = "available pending waiting outstanding missing due need needed required"
	newest      = "last latest newest recent"
	asking      = showing + " " + waiting + " " + newest + " when ok"
	// changing contains the words that always ask for a change. The words of verbOrNoun may also name what a question is about.
	changing = "install apply restart bounce remove delete purge uninstall add deploy mute silence clean cleanup clear prune rotate " +
		"stop kill cancel abort disable enable start create make take set reset wipe erase drop destroy shutdown poweroff"
	verbOrNoun = "backup dump snapshot export archive copy patch update upgrade reboot restore fix repair run schedule change"
	ordering   = "now take make create run start do trigger go"
	doing      = ordering + " new"
	backingUp  = "backup dump snapshot export archive copy copies"
	updating   = "patch patches patching patched update updating updated upgrade upgrading upgradable dist-upgrade full-upgrade install apply"
	fixes      = "cve security vulnerability vulnerabilities vulnerable vuln outdated uptodate package"
	rebooting  = "reboot rebooting rebooted"
	undoing    = "undo rollback revert downgrade unpatch"
	databases  = "database db"
	cron       = "cron" // This word may also name the service.
	timers     = cron + " schedule scheduled crontab cronjob timer nightly weekly"
	pausing    = "pause suspend disable snooze skip"
	resuming   = "resume unpause enable reenable continue"
	stopping   = "cancel stop abort kill halt"
	machines   = "host node server machine box boxes inventory fleet"
	trouble    = "status health healthy state ok okay good fine alive up down broken wrong problem issue trouble alert ping check " +
		"dead work working"
	containers = "compose container image stack" // The word docker isn't here, because it also names a package and a service.
	outcomes   = "ok okay good fine work worked succeed succeeded successful fail failed"
)

// The words of idle mean nothing for any command. The further words of fillers mean nothing for a change.
const (
	idle = "a an the to of on in for and at it its this that these those me our us we i you your please pls plz can could would will want " +
		"let lets how many so there be been just hey hi all every right now asap again everything anything everywhere about " +
		"still currently current sudo"
	fillers = idle + " from with or my should os apt apt-get systemctl service unit up " + databases +
		" am im going one each by time line past since"
)

// A change that is meant for later, or not for everything, gets no button.
const (
	later = "later tonight tomorrow morning evening weekend after before until hour minute " +
		"monday tuesday wednesday thursday friday saturday sunday"
	earlier    = "today yesterday night week month ago old older previous before"
	exceptions = "except but without skip"
	negations  = "not no dont never only " + exceptions
)

const (
	toInstall      = "To install updates, type %s. Without --all or a name, that means the security updates."
	toUpdateStacks = "To back the stacks up and give them their new images, type %s."
	toBackUp       = "To take a backup, type %s."
)

// synonyms is the table that guesses come from. The first match wins, so the more specific entries come first.
var synonyms = []synonym{
	{words: "add remove delete retire decommission rename + " + machines + " " + host, onHosts: "nodes",
		advice: "No command adds or removes a host, or anything on it. On the alsbot host, `alsbot setup HOST` adds one, and " +
			"`alsbot setup --remove HOST` retires one. To list the hosts, type %s."},
	{words: "dont never + reboot restart patch update upgrade install", onHosts: "schedule list", onALS: "schedule list",
		advice: "To keep a change from starting, pause its schedule or set a freeze. To see what is planned, type %s."},
	{words: "who + logged", onHosts: "uptime", onALS: "uptime", advice: "No command lists logins. To count them, type %s."},
	{words: "mute unmute silence", onHosts: "problems", onALS: "problems",
		advice: "A mute needs a subject and an end, as in `mute web1 --for 14d`. To see the subjects, type %s."},
	{words: "deploy redeploy", onHosts: "help", onALS: "help",
		advice: "alsbot deploys nothing, unless your team has a procedure for that. To see all commands, type %s."},
	{words: "disk df du space", onHosts: "status",
		advice: "No command lists the free space. To see whether a disk is nearly full, type %s."},
	{words: "memory ram free top htop", onHosts: "uptime", advice: "No command shows memory or processes. To see the load, type %s."},

	{words: "approval request", answers: waiting + " open", onHosts: "approvals", onALS: "approvals"},

	{words: "log journal journalctl tail + " + cron, onHosts: "logs", names: asArgument},
	{words: "restart bounce + " + cron, onHosts: "restart", names: asArgument},

	{words: resuming, onHosts: "schedule resume", onALS: "schedule resume", names: asSchedule},
	{words: pausing, onHosts: "schedule pause", onALS: "schedule pause", names: asSchedule},
	{words: timers + " + " + stopping, onHosts: "schedule pause", onALS: "schedule pause", names: asSchedule},
	{words: "run trigger start + " + schedule, onHosts: "schedule run", onALS: "schedule run", names: asSchedule},
	{words: timers + " next upcoming planned", answers: "when job run backup patch patches update", onHosts: "schedule list",
		onALS: "schedule list"},
	{words: "schedule scheduled", onHosts: "schedule list", onALS: "schedule list",
		advice: "Schedules are in alsbot's config, and --at starts one command later. To list the schedules, type %s."},

	{words: containers + " + " + undoing, answers: "last latest update", onHosts: "stacks undo", names: asArgument,
		advice: "To bring back the images from before an update, type %s."},
	{words: containers + " + updates outdated uptodate upgradable " + waiting, answers: "new update", onHosts: "stacks status",
		names: asArgument},
	{words: containers + " + update upgrade + " + showing, answers: "new", onHosts: "stacks status", names: asArgument},
	{words: containers + " + pull", onHosts: "stacks status", names: asArgument,
		advice: "alsbot pulls an image only in `stacks update`, which also restarts its services. To see which images are new, type %s."},
	{words: containers + " + update upgrade", onHosts: "stacks update", names: asArgument, advice: toUpdateStacks},
	{words: "watchtower diun", onHosts: "stacks status",
		advice: "alsbot installs new images with `stacks update`, which a schedule can run. To see which images are new, type %s."},
	{words: "image stack", answers: containers + " new", onHosts: "stacks status", alone: true},

	{words: "undo rollback revert", answers: "last latest change restore", onHosts: "undo", onALS: "undo", names: asArgument, alone: true},

	{words: "find search locate", answers: "file folder named called deleted lost my old " + backingUp, onHosts: "backups find",
		names: asArgument},
	{words: "deleted lost where + file folder", answers: "named called my", onHosts: "backups find", names: asArgument},

	{words: "restore + test try verify check", onHosts: "backups rehearse latest", names: asSeries},
	{words: "restore + list ls show status history restores", onHosts: "runs", advice: "Restores are among the runs. To list those, type %s."},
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

	{words: "log journal journalctl tail syslog", answers: newest + " from service unit line", onHosts: "logs", onALS: "logs",
		names: asArgument},

	{words: backingUp + " + verify validate integrity", onHosts: "backups verify latest", onALS: "backups verify latest",
		advice: "To read the latest backup again, type %s."},
	{words: backingUp + " + test rehearse", onHosts: "backups rehearse latest", names: asSeries},
	{words: backingUp + " + prune delete remove clean cleanup", onHosts: "backups prune", onALS: "backups prune", doesMore: true,
		advice: "alsbot removes only the backups that backup.keep no longer wants. To do that now, type %s."},
	{words: backingUp + " + " + asking + " " + outcomes + " size", answers: "my run old why " + databases,
		onHosts: "backups", onALS: "backups", names: asSeries},
	{words: "backup dump snapshot + " + doing, onHosts: "backups take", onALS: "export cluster", names: harmless, advice: toBackUp},
	{words: "backups dumps snapshots", answers: "my " + databases, onHosts: "backups", onALS: "backups", names: asSeries},
	{words: "backup dump snapshot", onHosts: "backups take", onALS: "export cluster", names: harmless, advice: toBackUp},

	{words: "changed change + what whats", onHosts: "changes", onALS: "changes"},
	{words: "who when last history + patched updated upgraded installed rebooted restarted changed", onHosts: "changes", onALS: "changes"},
	{words: "history last + patch update upgrade", answers: "when", onHosts: "changes"},
	{words: "did + " + outcomes, onHosts: "runs", onALS: "runs"},
	{words: "failed failure + what whats", answers: "run job " + newest, onHosts: "runs failed", onALS: "runs failed"},
	{words: "failed failure failing + run job " + newest, onHosts: "runs failed", onALS: "runs failed"},
	{words: "runs history happened happening activity queue job progress", answers: "run " + newest, onHosts: "runs", onALS: "runs"},
	{words: "run + " + showing + " " + newest, onHosts: "runs", onALS: "runs"},
	{words: "running doing + what whats anything", onHosts: "runs", onALS: "runs"},

	{words: rebooting + " + when " + newest, onHosts: "uptime", onALS: "uptime"},
	{words: rebooting + " + " + showing + " " + waiting, answers: machines, onHosts: "os status", onALS: "os status"},
	{words: rebooting + " + " + waiting + " necessary", answers: "if where when which what", onHosts: "os reboot", onALS: "os reboot"},
	{words: rebooting + " + all everything " + host, onHosts: "os reboot --all", onALS: "os reboot --all"},
	{words: rebooting, onHosts: "os reboot", onALS: "os reboot"},
	{words: "restart bounce + " + machines, onHosts: "os reboot"},
	{words: "restart bounce", onHosts: "restart", onALS: "restart", names: asArgument},
	{words: "reload", onHosts: "restart", names: asArgument, doesMore: true, advice: "alsbot reloads no service. To restart it, type %s."},

	{words: "os apt apt-get + upgrade dist-upgrade full-upgrade install", onHosts: "os patch", onALS: "os patch", names: asArgument,
		advice: toInstall},
	{words: "apt apt-get + update upgradable", onHosts: "os status", onALS: "os status"},
	{words: updating + " + " + showing + " " + waiting, answers: "os security package new " + machines,
		onHosts: "os status", onALS: "patch status", names: asArgument},
	{words: "install apply " + ordering + " + " + updating + " " + fixes, answers: waiting, onHosts: "os patch",
		names: asArgument, advice: toInstall},
	{words: "patches updates upgrades", answers: "os security package new", onHosts: "os status", names: asArgument},
	{words: "patch upgrade update", onHosts: "os patch", names: asArgument, advice: toInstall},
	{words: fixes, answers: "os affected by open new fixes " + waiting + " " + machines, onHosts: "os status", onALS: "os status",
		names: asArgument},
	{words: "version + " + named, answers: "installed", onHosts: "os status", names: asArgument},
	{words: "os + update", onALS: "os patch", advice: toInstall},

	{words: "report summary digest", answers: "daily", onHosts: "daily"},
	{words: "error + " + host, onHosts: "logs", names: asArgument, advice: "To read the log, type %s."},
	{words: "uptime load cpu", answers: "average " + machines, onHosts: "uptime", onALS: "uptime"},
	{words: "pending waiting waits", onHosts: "approvals", onALS: "approvals"},
	{words: "help command usage manual man ?", onHosts: "help", onALS: "help"},
	{words: "what + can", onHosts: "help", onALS: "help"},
	{words: trouble + " failed failing error overview dashboard", answers: "my systemctl cluster " + machines,
		onHosts: "status", onALS: "status"},
	{words: "clusters freezes", onHosts: "clusters", onALS: "clusters"},
	{words: machines, answers: "my", onHosts: "nodes", onALS: "nodes"},
	{words: listing, onHosts: "nodes", onALS: "nodes"},
	{words: "how what whats + going thing " + host, onHosts: "status", onALS: "status"},
	{words: host, onHosts: "status"},
}

// The table's lists may contain these placeholders.
const (
	host     = "<host>"     // the name of a host
	schedule = "<schedule>" // the name of a schedule
	named    = "<name>"     // the name of a host, or any word that the table doesn't know
)

// phrases replaces several words by the one word that has their meaning.
var phrases = strings.NewReplacer(" back up ", " backup ", " backed up ", " backup ", " roll back ", " rollback ", " take back ", " undo ",
	" up to date ", " uptodate ", " turn off ", " pause ", " turn on ", " resume ", " need to ", " to ",
	" docker compose ", " compose ", " docker-compose ", " compose ", " docker pull ", " image pull ", " docker images ", " images ",
	" docker image ", " image ", " docker containers ", " containers ", " docker container ", " container ")
