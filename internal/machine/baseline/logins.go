package baseline

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file has the part that is about programs without a unit of the system: those that a login or a user's systemd has started.

// Program is such a program, with one of its public TCP ports.
type Program struct {
	// Name is that of its process, or of its service in the user's systemd.
	Name string `json:"name"`
	Port int    `json:"port"`
}

// user is a user who runs such a program.
type user struct {
	name string
	// boots has the services that the user's systemd starts at a boot, and the sessions that services of the system have opened.
	boots []string
}

var (
	userSlice   = regexp.MustCompile(`/user-(\d+)\.slice/`)
	userService = regexp.MustCompile(`/user@\d+\.service/(?:[^/]+\.slice/)*([A-Za-z0-9:_.@\\-]{1,250}\.service)`)
	sshService  = regexp.MustCompile(`/sshd?\.service$`)
	notInName   = regexp.MustCompile(`[^A-Za-z0-9_.:@+-].*`)
)

// isOfLogin reports whether a login or a user's systemd has started a process. Without PAM, logins stay in the service of sshd.
// The ports that sshd forwards belong to its clients.
func (h holder) isOfLogin() bool {
	return (userSlice.MatchString(h.cgroup) || sshService.MatchString(h.cgroup)) && !strings.HasPrefix(h.program, "sshd")
}

// switchesUser has the services of PAM with which an init script or a job starts a program as another user. Within a login, they
// open no session of their own.
var switchesUser = Patterns{"su", "su-l", "runuser", "runuser-l", "sudo", "sudo-i", "cron"}

// readUsers reads lines "UID user NAME", "UID boots UNIT" and "UID SERVICE SCOPE".
func (l *Observation) readUsers(all sections) {
	l.users = map[string]user{}
	for _, line := range all["users"] {
		f := strings.Fields(line)
		if len(f) != 3 {
			continue
		}

		u := l.users[f[0]]
		if f[1] == "user" {
			u.name = notInName.ReplaceAllString(f[2], "")
		} else if f[1] == "boots" || switchesUser.match(f[1]) {
			u.boots = append(u.boots, f[2])
		}

		l.users[f[0]] = u
	}
}

// loginProgram is a Program, with the hazard that it has. That is "" if a boot would start it.
type loginProgram struct {
	Program
	risk RiskKind
	user string
}

func (l Observation) loginPrograms() (all []loginProgram) {
	for _, h := range l.holders {
		isKnown := slices.ContainsFunc(all, func(p loginProgram) bool { return p.Port == h.port.Number })
		if !h.isOfLogin() || !h.port.Public || h.port.Number >= firstRandomPort || isKnown {
			continue
		}

		var owner user
		if m := userSlice.FindStringSubmatch(h.cgroup); m != nil {
			owner = l.users[m[1]]
		}

		name := cmp.Or(notInName.ReplaceAllString(h.program, ""), "unnamed")
		p := loginProgram{Program{Name: name, Port: h.port.Number}, ByLogin, owner.name}
		if m := userService.FindStringSubmatch(h.cgroup); m != nil {
			p.Name = m[1]
			p.risk = ByUser
		}

		// `pm2 startup` makes a unit that starts the user's saved apps at the next boot.
		hasPM2 := p.risk == ByLogin && l.Unit("pm2-"+owner.name+serviceSuffix).Boots
		if hasPM2 || slices.Contains(owner.boots, p.Name) || slices.Contains(owner.boots, path.Base(h.cgroup)) {
			p.risk = ""
		}

		all = append(all, p)
	}

	return all
}

func (p Program) isIgnored(ignore Patterns) bool {
	return ignore.hasPort(p.Port) || ignore.HasUnit(p.Name)
}

func (b *Baseline) takePrograms(l Observation, _ Rules) {
	for _, p := range l.loginPrograms() {
		b.Programs = append(b.Programs, p.Program)
	}
}

func (b Baseline) comparePrograms(l Observation, ignore Patterns) (losses []Loss) {
	for _, p := range b.Programs {
		if l.lacks(Port{Number: p.Port, Public: true}) && !p.isIgnored(ignore) {
			losses = append(losses, Loss{Kind: ProgramGone, Name: p.Name, Port: p.Port})
		}
	}
	return losses
}

func (l Observation) precheckPrograms(rules Rules) (found []RestartRisk) {
	for _, p := range l.loginPrograms() {
		if p.risk != "" && !p.isIgnored(rules.Ignore) {
			found = append(found, RestartRisk{Kind: p.risk, Name: p.Name, Port: p.Port, User: p.user})
		}
	}
	return found
}
