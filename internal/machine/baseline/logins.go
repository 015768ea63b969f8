package baseline

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file has the part that is about programs without a unit of the system: those that a login or a user's systemd started.

// Program is a program that a login or a user's systemd started, with one of its public TCP ports.
type Program struct {
	// Name is that of its process, or of its service in the user's systemd.
	Name string `json:"name"`
	Port int    `json:"port"`
}

// user is a user who runs a Program.
type user struct {
	name string
	// boots contains the services that the user's systemd starts at a boot, and the sessions that services of the system opened.
	boots []string
}

var (
	userSlice   = regexp.MustCompile(`/user-(\d+)\.slice/`)
	userService = regexp.MustCompile(`/user@\d+\.service/(?:[^/]+\.slice/)*([A-Za-z0-9:_.@\\-]{1,250}\.service)`)
	sshService  = regexp.MustCompile(`/sshd?\.service$`)
	notInName   = regexp.MustCompile(`[^A-Za-z0-9_.:@+-].*`)
)

// isOfLogin reports whether a login or a user's systemd started a process. Without PAM, logins stay in the service of sshd.
// sshd itself doesn't count, because the ports that it forwards belong to its clients.
func (h holder) isOfLogin() bool {
	isInSession := userSlice.MatchString(h.cgroup) || sshService.MatchString(h.cgroup)
	return isInSession && !strings.HasPrefix(h.program, "sshd")
}

// userSwitchers lists the services of PAM with which an init script or a job starts a program as another user. Within a login, they
// open no session of their own.
var userSwitchers = Patterns{"su", "su-l", "runuser", "runuser-l", "sudo", "sudo-i", "cron"}

// readUsers reads the name of each user who runs a listening program, and which of that user's programs would be back after a boot.
// The lines are "UID user NAME", "UID boots UNIT" and "UID SERVICE SCOPE". SERVICE is the service of PAM that opened the session SCOPE.
func (obs *Observation) readUsers(output sections) {
	obs.users = map[string]user{}
	for _, line := range output["users"] {
		fields := strings.Fields(line)
		if len(fields) != 3 {
			continue
		}

		uid, key := fields[0], fields[1]
		account := obs.users[uid]
		if key == "user" {
			account.name = notInName.ReplaceAllString(fields[2], "")
		} else if key == "boots" || userSwitchers.match(key) {
			// A session that su or cron opened comes from an init script or a job, and not from a person's login.
			account.boots = append(account.boots, fields[2])
		}
		obs.users[uid] = account
	}
}

// loginProgram is a Program with its user and its restart risk. risk is "" if a boot would start the program.
type loginProgram struct {
	Program
	risk RiskKind
	user string
}

// loginPrograms returns the programs that a login or a user's systemd started, once for each public port that isn't random.
func (obs Observation) loginPrograms() (programs []loginProgram) {
	for _, process := range obs.holders {
		port := process.port
		isFixedPublicPort := port.Public && port.Number < firstRandomPort
		isListed := slices.ContainsFunc(programs, func(p loginProgram) bool { return p.Port == port.Number })
		if process.isOfLogin() && isFixedPublicPort && !isListed {
			programs = append(programs, obs.loginProgramOf(process))
		}
	}

	return programs
}

// loginProgramOf describes a process that a login or a user's systemd started, and finds out whether a boot would start it again.
func (obs Observation) loginProgramOf(process holder) loginProgram {
	var owner user
	if m := userSlice.FindStringSubmatch(process.cgroup); m != nil {
		owner = obs.users[m[1]]
	}

	name := cmp.Or(notInName.ReplaceAllString(process.program, ""), "unnamed")
	risk := ByLogin
	if m := userService.FindStringSubmatch(process.cgroup); m != nil {
		name = m[1]
		risk = ByUser
	}

	// `pm2 startup` makes a unit that starts the user's saved apps at the next boot.
	hasPM2 := risk == ByLogin && obs.Unit("pm2-"+owner.name+serviceSuffix).Boots
	startsAtBoot := slices.Contains(owner.boots, name) || slices.Contains(owner.boots, path.Base(process.cgroup))
	if hasPM2 || startsAtBoot {
		// There is no risk, because the program would be back after a reboot.
		risk = ""
	}

	return loginProgram{Program: Program{Name: name, Port: process.port.Number}, risk: risk, user: owner.name}
}

func (p Program) isIgnored(ignore Patterns) bool {
	return ignore.hasPort(p.Port) || ignore.HasUnit(p.Name)
}

// takePrograms records the programs that a login or a user's systemd started, and that listen on a public port.
func (b *Baseline) takePrograms(obs Observation, _ Rules) {
	for _, p := range obs.loginPrograms() {
		b.Programs = append(b.Programs, p.Program)
	}
}

// comparePrograms returns a loss for each program of the baseline whose public port no longer listens.
func (b Baseline) comparePrograms(obs Observation, ignore Patterns) (losses []Loss) {
	for _, p := range b.Programs {
		if obs.lacksPort(Port{Number: p.Port, Public: true}) && !p.isIgnored(ignore) {
			losses = append(losses, Loss{Kind: ProgramGone, Name: p.Name, Port: p.Port})
		}
	}
	return losses
}

// precheckPrograms warns before a change about the listening programs that no boot would start again, such as a server started over SSH.
// It returns a risk for each such program of a login or of a user's systemd.
func (obs Observation) precheckPrograms(rules Rules) (risks []RestartRisk) {
	for _, p := range obs.loginPrograms() {
		// risk is "" if a boot would start the program.
		if p.risk != "" && !p.isIgnored(rules.Ignore) {
			risks = append(risks, RestartRisk{Kind: p.risk, Name: p.Name, Port: p.Port, User: p.user})
		}
	}
	return risks
}
