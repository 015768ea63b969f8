package apt

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// Blocker is something that keeps a node from being read or patched.
type Blocker struct {
	Kind    string // a word of the scripts, or one of the constants
	Detail  string // what the script printed after that word, which is untrusted
	fix     model.Advice
	noLogin bool
}

// These kinds of problem come from the reader, and not from a script.
const (
	unreachable = "unreachable"
	unanswered  = "unanswered"
	unreadable  = "unreadable"
)

// IsAptFailure reports whether the node answers, but its apt doesn't work. It is false for a problem with only the planned versions.
func (b Blocker) IsAptFailure() bool {
	return slices.Contains([]string{unanswered, "no-apt", "sudo", "dpkg", "interrupted", "reinstall", "unremoved", "refresh", "simulation",
		"refreshing", "lock", "full", "download", "next-release"}, b.Kind)
}

// IsLockedOut reports whether alsbot couldn't log in to the node, or couldn't become root there.
func (o Output) IsLockedOut() bool {
	return slices.ContainsFunc(o.Problems, func(b Blocker) bool { return b.noLogin || b.Kind == "sudo" })
}

// IsGone reports whether a planned version has left the archive.
func (b Blocker) IsGone() bool { return b.Kind == "gone" }

// MayPass reports whether the node or its archive didn't answer, so that a later read may succeed without anybody's help.
func (b Blocker) MayPass() bool {
	return slices.Contains([]string{unanswered, "refresh", "refreshing", "lock"}, b.Kind)
}

// IsRefreshFailure reports whether the package lists couldn't be refreshed.
func (b Blocker) IsRefreshFailure() bool { return b.Kind == "refresh" }

// debDirectory matches the directory of a deb, which would push the cause out of a quotation.
var debDirectory = regexp.MustCompile(` /\S*/`)

// problemOf reads a line "KIND DETAIL" of a script. An installation prints apt's output as it comes, so the detail of a failed
// installation is taken from the whole output.
func problemOf(line string, output []byte) Blocker {
	kind, detail, _ := strings.Cut(line, " ")
	if kind == "install" {
		detail = cmp.Or(firstError(output), detail)
	}
	return Blocker{Kind: kind, Detail: detail}
}

// firstError returns the first error of apt or dpkg in the output of an installation, or "".
func firstError(output []byte) string {
	lines := printed.Lines(output)
	for i, line := range lines {
		isError := strings.HasPrefix(line, "E: ") || strings.HasPrefix(line, "dpkg: error")
		if !isError {
			continue
		}

		if strings.HasSuffix(line, ":") && i+1 < len(lines) { // dpkg gives the cause on a line of its own.
			return debDirectory.ReplaceAllString(line, " ") + " " + strings.TrimSpace(lines[i+1])
		}
		return line
	}
	return ""
}

// noAnswer returns the problem of a script that didn't reach its end, and didn't say why.
func noAnswer(res model.Result) Blocker {
	switch {
	case res.Unreachable:
		return Blocker{Kind: unreachable, Detail: res.Trouble, fix: res.Fix.AsSentence(), noLogin: true}
	case res.Trouble != "":
		return Blocker{Kind: unanswered, Detail: res.Trouble, fix: res.Fix.AsSentence(), noLogin: res.Cause == cause.NoLogin}
	case res.Key == "": // This is the zero Result, of a step that has no result on record.
		return Blocker{Kind: unanswered, Detail: "the command didn't run"}
	}

	lines := slices.DeleteFunc(printed.Lines(res.Output), model.AptMarker.MatchString)
	last := printed.LastLine([]byte(strings.Join(lines, "\n")))
	return Blocker{Kind: unanswered, Detail: fmt.Sprintf("the command ended early, with status %d%s", res.Exit, last)}
}

// repair finishes an interrupted dpkg, and keeps the local config files.
const repair = model.Typed("sudo dpkg --force-confdef --force-confold --configure -a")

// reinstall unpacks packages again. apt-get refuses to run until dpkg has gone through its journal, which dpkg does even if it then
// fails. The system's own package lists may be too old to find the packages.
const reinstall = repair + "; sudo apt-get update; sudo apt-get install --reinstall --fix-broken"

// Explain returns a clause that says what is wrong on a node, and what to do about it.
func (b Blocker) Explain(node string) (clause string, fix model.Advice) {
	clause, fix = b.explainByKind(node)
	mayComeFromDisk := slices.Contains([]string{"refresh", "simulation", "download", "install"}, b.Kind)
	if mayComeFromDisk {
		fix = diskAdvice(b.Detail).Or(fix)
	}
	return clause, fix
}

// diskAdvice says what to do if an error comes from the node's own disk. Otherwise it returns no advice.
func diskAdvice(reason string) model.Advice {
	switch {
	case lacksSpace.MatchString(reason):
		return model.Advise("Free some space there. %s shows which disk is full.", model.Typed("df --output=target,pcent,ipcent"))
	case strings.Contains(reason, "Read-only file system"):
		return model.Advise("Make that filesystem writable. %s shows whether its disk has failed.", model.Typed("sudo dmesg"))
	}
	return model.Advice{}
}

var lacksSpace = regexp.MustCompile(`No space left on device|Disk quota exceeded|have enough free space`)

// explainByKind says, as a clause, why apt can't be read or used on a node, and returns the usual fix. b.Kind is the word with which a
// script on the node reported the problem.
func (b Blocker) explainByKind(node string) (clause string, fix model.Advice) {
	clause, fix = b.explainReadProblem(node)
	if clause != "" {
		return clause, fix
	}

	names := b.names()
	requestAgain := model.Advise("Request the command again, to see the versions that are available now.")
	switch b.Kind {
	case "lock":
		return "dpkg's lock on " + node + " is held by " + holderOf(b.Detail),
			model.Advise("Let it finish, then try again. Do not delete the lock.")
	case "full":
		return b.explainFullDisk(node)
	case "gone":
		return "the package archive of " + node + " no longer has " + names, requestAgain
	case "unproved":
		return "the updates of " + node + " also need " + names + ", which is held back or wasn't part of the earlier run", requestAgain
	case "differs":
		return "apt on " + node + " would now do something else than was planned, with " + names, requestAgain
	case "hold":
		return names + " is now on hold on " + node, requestAgain
	case "removed":
		return names + " has been removed from " + node + " since the plan was made", requestAgain
	case "replaced":
		return node + " has got " + names + " since the plan was made", requestAgain
	case "deb-damaged", "deb-missing":
		return "the kept file of " + names + " is " + strings.TrimPrefix(b.Kind, "deb-") + " on " + node,
			model.Advise("Request the command again, to see what can still go back.")
	case "kernel-needed":
		return names + " can no longer be removed from " + node + ": it runs, is needed, or has changed",
			model.Advise("Request the command again, to see which kernels are old now.")
	case "kernel-stays":
		return "apt reported success on " + node + ", but didn't remove " + names, model.ReadOutput
	case "download":
		return node + " couldn't download the packages" + b.quoted(), model.Advise("Check that it reaches its package sources.")
	case "install":
		return "apt failed on " + node + b.quoted(), model.ReadOutput
	case "missing":
		return "apt reported success on " + node + ", but didn't install " + names, model.ReadOutput
	}

	return "alsbot can't read what apt printed on " + node, model.ReadOutput
}

// explainReadProblem explains, with a fix, why alsbot couldn't find out a node's updates: for example, the node is unreachable, or dpkg
// was interrupted. It returns "" for the other problems.
func (b Blocker) explainReadProblem(node string) (clause string, fix model.Advice) {
	switch b.Kind {
	case unreachable:
		fix = b.fix.Or(model.Advise("Check that it is up and runs sshd."))
		return node + " is unreachable: " + printed.Printable(b.Detail, 200), fix
	case unanswered:
		return node + " gave no answer: " + printed.Printable(b.Detail, 300), b.fix
	case "no-apt":
		return node + " has no apt", model.Advise("alsbot patches only Debian and Ubuntu. Choose another node with --node.")
	case "sudo":
		return b.explainSudo(node)
	case "dpkg":
		return "dpkg can't list the packages of " + node, model.Advise("To see why, run %s there.", model.Typed("sudo dpkg --audit"))
	case "interrupted":
		clause = "dpkg was interrupted on " + node
		// The script prints "-" if only dpkg's journal shows the interruption, and otherwise the packages.
		if b.Detail != "-" {
			clause = "dpkg has left " + b.names() + " half installed on " + node
		}
		return clause, model.Advise("Run %s there.", repair)
	case "reinstall":
		return "dpkg has left " + b.names() + " half installed on " + node, b.adviseOnPackages(reinstall)
	case "unremoved":
		return "dpkg has left " + b.names() + " half removed on " + node, b.adviseOnPackages("sudo dpkg --remove")
	case "next-release":
		const maxReleaseName = 20
		present, later, _ := strings.Cut(b.Detail, " ")
		present = printed.QuotedName(present, maxReleaseName)
		later = printed.QuotedName(later, maxReleaseName)
		return node + " runs " + present + ", and apt would take its updates from the later release " + later,
			model.Advise("alsbot doesn't move a host to another release. Upgrade it by hand, or name only %s in apt's sources. %s lists them.",
				present, model.Typed("apt-cache policy"))
	case "refreshing":
		return "another refresh of the package lists is still running on " + node, model.Advise("Let it finish, then try again.")
	case "refresh":
		return node + " couldn't refresh its package lists" + b.quoted(), refreshAdvice(b.Detail)
	case "simulation":
		return "apt can't plan the updates of " + node + b.quoted(),
			model.Advise("To see why, run %s there.", model.Typed("sudo apt-get -s dist-upgrade"))
	}

	return "", model.Advice{}
}

// asksForPassword matches what sudo and sudo-rs print when they would ask for a password.
var asksForPassword = regexp.MustCompile(`^ *$|password is required|authentication is required|sudo-rs: PAM error: Authentication token`)

// explainSudo explains why sudo refused.
func (b Blocker) explainSudo(node string) (clause string, fix model.Advice) {
	if asksForPassword.MatchString(b.Detail) {
		return "sudo asks for a password on " + node, model.Advise("Let alsbot's user run sudo there without a password.")
	}
	return "sudo doesn't work on " + node + b.quoted(),
		model.Advise("Fix that, so that alsbot's user can run %s there without a terminal.", model.Typed("sudo -n true"))
}

// packageList matches names of packages, and nothing that a shell would take for more than words.
var packageList = regexp.MustCompile(`^` + namePattern + `( ` + namePattern + `)*$`)

// adviseOnPackages advises to run a command, with the packages in the detail as its last arguments. People paste that command, so if
// the detail is anything but a short list of packages, the advice names another command instead.
func (b Blocker) adviseOnPackages(command model.Typed) model.Advice {
	const maxLength = 300
	if len(b.Detail) > maxLength || !packageList.MatchString(b.Detail) {
		return model.Advise("Run %s there, and do what it asks for.", model.Typed("sudo dpkg --audit"))
	}
	return model.Advise("Run %s there.", command+" "+model.Typed(shell.Names(strings.Fields(b.Detail)...)))
}

// names lists the packages in the detail, each with its version if it has one.
func (b Blocker) names() string {
	return strings.ReplaceAll(prose.UpToThree(printed.QuotedNames(strings.Fields(b.Detail))), "=", " ")
}

// quoted quotes the detail as the end of a sentence.
func (b Blocker) quoted() string {
	if b.Detail == "" {
		return ""
	}
	return ": " + printed.Quotation(b.Detail, 200)
}

// explainFullDisk explains a detail of the form "MOUNT FREE NEEDED", whose sizes are in KiB.
func (b Blocker) explainFullDisk(node string) (clause string, fix model.Advice) {
	var mount string
	var free, needed int64
	_, _ = fmt.Sscan(b.Detail, &mount, &free, &needed) // Without the numbers, the filesystem is still too full.

	const kib = 1024
	const maxMountName = 60
	clause = fmt.Sprintf("%s is too full on %s: %s are free, and the updates need %s",
		cmp.Or(printed.QuotedName(mount, maxMountName), "a disk"), node, prose.Size(free*kib), prose.Size(needed*kib))
	if !b.IsFullKernelDisk() {
		return clause, model.Advise("Free some space there. %s removes apt's downloads.", model.Typed("sudo apt-get clean"))
	}
	return clause, model.Advise("Free some space there. %s removes old kernels. With os.remove_old_kernels in the config, alsbot does that.",
		model.Typed("sudo apt-get autoremove"))
}
