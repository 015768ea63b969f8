package label

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/text/prose"
)

// wording contains the words of an operation. ARGS stands for the arguments, and HOSTS for the value of --node.
// WHERE stands for those hosts, or else for the cluster. Arguments and hosts without a placeholder follow the words.
type wording struct {
	words    string
	withArgs string // replaces words if the request has arguments
	noun     string // what the arguments are counted as if there are many; "" if they aren't a list
}

// wordings contains the wording of each of alsbot's own operations, by its name.
var wordings = map[string]wording{
	"status":    {words: "check WHERE"},
	"logs":      {words: "logs of WHERE", withArgs: "log of ARGS"},
	"daily":     {words: "daily report"},
	"clusters":  {words: "list the clusters"},
	"problems":  {words: "list the problems"},
	"mute":      {words: "mute", noun: "problem"},
	"unmute":    {words: "unmute", noun: "problem"},
	"nodes":     {words: "nodes of WHERE"},
	"processes": {words: "processes of WHERE"},
	"roles":     {words: "roles of WHERE", withArgs: "show ARGS", noun: "role"},
	"info":      {words: "details of WHERE"},
	"version":   {words: "version of WHERE"},
	"uptime":    {words: "uptime of WHERE"},
	"inspect":   {words: "inspect WHERE"},
	"history":   {words: "history of WHERE"},
	"report":    {words: "collect the logs of WHERE"},

	"patch status":    {words: "patches of WHERE"},
	"patch install":   {words: "patch WHERE", withArgs: "install ARGS"},
	"patch revert":    {words: "revert patches on WHERE", withArgs: "revert ARGS"},
	"patch reinstall": {words: "reinstall"},
	"patch update":    {words: "refresh the patch list"},
	"patch reset":     {words: "reset patches on WHERE"},
	"os status":       {words: "updates of WHERE", withArgs: "check ARGS"},
	"os patch":        {words: "patch WHERE", withArgs: "install ARGS", noun: "package"},
	"os undo":         {words: "undo on HOSTS"},
	"os reboot":       {words: "reboot WHERE"},
	"stacks status":   {words: "images of WHERE", withArgs: "images of ARGS", noun: "stack"},
	"stacks update":   {words: "update stacks on WHERE", withArgs: "update ARGS", noun: "stack"},
	"stacks undo":     {words: "undo images on HOSTS", withArgs: "undo ARGS on HOSTS", noun: "stack"},
	"undrain":         {words: "undrain"},
	"upgrade status":  {words: "check the upgrade"},
	"upgrade cluster": {words: "upgrade WHERE"},
	"upgrade node":    {words: "upgrade one node"},

	"export cluster":   {words: "back up WHERE", withArgs: "back up to ARGS"},
	"export node":      {words: "export one node", withArgs: "export one node to ARGS"},
	"import cluster":   {words: "restore WHERE from ARGS"},
	"import node":      {words: "restore one node from ARGS"},
	"backups":          {words: "backups of WHERE"},
	"backups take":     {words: "back up WHERE"},
	"backups restore":  {words: "restore"},
	"backups find":     {words: "find a file", withArgs: "find ARGS"},
	"backups verify":   {words: "verify backup"},
	"backups rehearse": {words: "rehearse"},
	"backups fetch":    {words: "copy backup"},
	"backups put":      {words: "upload backup"},
	"backups prune":    {words: "delete old backups"},
	"backups accept":   {words: "accept backup"},

	"restart":            {words: "restart all of WHERE", withArgs: "restart ARGS", noun: "service"},
	"start":              {words: "start all of WHERE", withArgs: "start ARGS", noun: "role"},
	"stop":               {words: "stop all of WHERE", withArgs: "stop ARGS", noun: "role"},
	"maintenance on":     {words: "turn maintenance on"},
	"maintenance off":    {words: "turn maintenance off"},
	"maintenance status": {words: "check maintenance mode"},

	"runs":        {words: "list the runs", withArgs: "list ARGS runs"},
	"run":         {words: "show run"},
	"output":      {words: "output of run"},
	"approvals":   {words: "list open requests"},
	"plan":        {words: "plan"},
	"cancel":      {words: "cancel run"},
	"retry":       {words: "retry run"},
	"undo":        {words: "find the last change", withArgs: "find the undo of run ARGS"},
	"acknowledge": {words: "acknowledge run"},
	"audit":       {words: "audit log", withArgs: "audit log of run ARGS"},
	"changes":     {words: "list the changes", withArgs: "changes of ARGS"},

	"schedule list":   {words: "list the schedules"},
	"schedule run":    {words: "run ARGS now"},
	"schedule pause":  {words: "pause"},
	"schedule resume": {words: "resume"},
	"freeze":          {words: "freeze WHERE"},
	"unfreeze":        {words: "end the freeze"},

	"role add":                 {words: "add", noun: "role"},
	"role remove":              {words: "remove", noun: "role"},
	"ssh setup":                {words: "set up SSH"},
	"storage prepare":          {words: "prepare storage at"},
	"relocate services":        {words: "move services to"},
	"relocate droplets":        {words: "move droplets to"},
	"relocate containers":      {words: "move containers to"},
	"quota status":             {words: "quotas of"},
	"quota enable":             {words: "enable quotas for"},
	"monitor status":           {words: "check the monitoring"},
	"monitor newrelic install": {words: "install New Relic"},
	"monitor nagios":           {words: "show the Nagios setup"},

	"help":   {words: "help", withArgs: "help with ARGS"},
	"whoami": {words: "show my access"},
}

// flagWords contains the words of the flags whose names don't read well in a label.
var flagWords = map[string]string{
	model.FlagAt: "on", model.FlagLike: "like run", "skip": "except", "undo": "undoing run", "version": "to", "device": "with",
}

// wordsOf returns the words that describe a request on its button, beginning in lower case: `os reboot --node web1` becomes "reboot web1".
// With saysWhen, the words for an installation or a restart say that it starts now.
func wordsOf(op model.Operation, req model.Request, saysWhen bool) string {
	template, isKnown := wordings[op.Name]
	isProcedure := op.Definition != "" // A procedure is a command that the config defines. It may have the name of one of alsbot's own.
	if !isKnown || isProcedure {
		template = wording{words: "run " + op.Name}
	} else if op.Name == failedhost.UndoName { // For `os undo`, the text beside the button names the run and the packages.
		req.Args = nil
		saysWhen = false
	} else if stacks.IsUndo(req) && len(req.Args) > 0 { // The text beside the button names the run.
		req.Args = req.Args[1:]
		saysWhen = false
	} else if isPlainReplacement(req) { // The text names the backup, whose ID would fill a phone's button.
		return "restore the backup"
	}

	words := template.fill(req)
	if saysWhen && installsOrRestartsNow(op, req) {
		words += " now"
	}
	return words + flagsOf(req)
}

// isPlainReplacement reports whether a request is `restore ID --replace` without another flag, as after a bad update.
func isPlainReplacement(req model.Request) bool {
	namesBackup := req.Operation == archives.RestoreSource && len(req.Args) == 1 && req.Arg(0) != model.Latest
	return namesBackup && len(req.Flags) == 1 && req.Has("replace")
}

// installsOrRestartsNow reports whether a request installs software or restarts something, and has no later start time.
func installsOrRestartsNow(op model.Operation, req model.Request) bool {
	startsNow := !req.Dry && !req.Has(model.FlagAt)
	if !startsNow || op.Builtin {
		return false
	}
	return ops.InstallsSoftware(req) || op.Effect(req) == model.Restart
}

// fill returns the words of a button's label, with their placeholders replaced from a request. ARGS stands for the arguments, HOSTS for
// the value of --node, and WHERE for those hosts or else the cluster. For example, "reboot WHERE" becomes "reboot web1". Arguments and
// hosts without a placeholder are appended.
func (w wording) fill(req model.Request) string {
	template := w.words
	args := strings.Join(req.Args, " ")
	if args != "" {
		template = cmp.Or(w.withArgs, w.words)
		if !strings.Contains(template, "ARGS") {
			template += " ARGS"
		}
	}
	// The arguments are a list, such as packages, and are only counted if there are many.
	if w.noun != "" {
		args = prose.NameOrCount(req.Args, w.noun)
	}

	// --node may be given several times, and each value may be a list.
	hostList := strings.Join(req.Flags[model.FlagNode], ",")
	hostNames := strings.FieldsFunc(hostList, func(r rune) bool { return r == ',' })
	hosts := prose.NameOrCount(hostNames, "host")
	hasPlaceForHosts := strings.Contains(template, "WHERE") || strings.Contains(template, "HOSTS")
	if hosts != "" && !hasPlaceForHosts {
		template += " on HOSTS"
	}

	cluster := "the cluster"
	if req.Cluster != "" {
		cluster = "@" + req.Cluster
	} else if hosts == "" {
		// The request names no target, so the label names none either: "logs of WHERE" becomes "logs", and "check WHERE" "status".
		template = strings.TrimSuffix(template, " of WHERE")
		template = strings.Replace(template, "check WHERE", "status", 1)
	}

	replacer := strings.NewReplacer("ARGS", args, "HOSTS", cmp.Or(hosts, "all hosts"), "WHERE", cmp.Or(hosts, cluster))
	return replacer.Replace(template)
}

// flagsOf describes a request's flags for the label of its button: first those with a value, then the others in parentheses. It skips only
// those that the rest of the label covers, because a flag can reverse a command's meaning.
func flagsOf(req model.Request) (words string) {
	var switches []string
	for _, name := range slices.Sorted(maps.Keys(req.Flags)) {
		if name == model.FlagNode || name == model.FlagBreakGlass { // The words and the warning cover these flags.
			continue
		}

		description := cmp.Or(flagWords[name], strings.ReplaceAll(name, "-", " "))
		if req.Flag(name) == "" {
			switches = append(switches, description)
		} else {
			words += " " + description + " " + strings.Join(req.Flags[name], ", ")
		}
	}

	if len(switches) > 0 {
		words += " (" + strings.Join(switches, ", ") + ")"
	}
	return words
}
