package hostbackup

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/shell"
)

// This file is about the login to a server in a container, and about one that lacks a superuser's rights.

// login is how the scripts have reached a server in a container. It has no password.
type login struct {
	user string
	// account is the container's account that runs the client, and variable names the password or its file. Both may be "".
	account, variable string
	socket            string
	isLimited         bool
	stale             string // stale is a variable whose password the server has refused.
}

var loginLine = regexp.MustCompile(`^(full|limited) (?:-|([A-Z_]+)) (?:-|([a-z]+)) (?:-|([A-Z_]+)) (.+)$`)

func readLogin(value string) login {
	m := loginLine.FindStringSubmatch(value)
	if m == nil {
		return login{}
	}
	return login{isLimited: m[1] == "limited", stale: m[2], account: m[3], variable: m[4], user: m[5]}
}

// givePassword says how alsbot gets a superuser's rights in a container.
func givePassword(server source.Part) model.Advice {
	return model.Advise("Give %s the present password of %s, as %s#passwords shows.", server.Container(), server.Kind.Traits().Superuser,
		pageOfContainers)
}

// lackOfRights says, as a clause, why a login is limited.
func (s server) lackOfRights() string {
	superuser := s.Kind.Traits().Superuser
	if s.login.stale != "" {
		return "the password of " + superuser + " in " + s.Container() + " is no longer the one in " + s.login.stale
	}
	return "the container " + s.Container() + " doesn't have the password of " + superuser
}

// hasAccounts reports whether the login can read the server's accounts.
func (s server) hasAccounts() bool { return !s.login.isLimited || s.Kind == source.PostgreSQL }

// escapedInFolder matches a character that MariaDB and MySQL don't write as it is in the name of a folder. Most have their number,
// but the letters of some alphabets have a shorter code.
var escapedInFolder = regexp.MustCompile(`@[0-9a-f]{4}|@..`)

var (
	databaseFolder = regexp.MustCompile(`^[\w@]+$`)
	ownFolders     = []string{"mysql", "sys", "performance_schema"}
)

// hiddenDatabases returns the databases that have a folder, and that the login can't see. "?" stands for a letter with a shorter code.
func (s server) hiddenDatabases() (names []string) {
	for _, folder := range s.folders {
		decode := func(quote func(string) string, letter string) string {
			return escapedInFolder.ReplaceAllStringFunc(folder, func(code string) string {
				if n, err := strconv.ParseUint(code[1:], 16, 16); err == nil && len(code) > len("@..") {
					return quote(string(rune(n)))
				}
				return letter
			})
		}

		if !databaseFolder.MatchString(folder) || slices.Contains(ownFolders, folder) {
			continue
		}
		if !slices.ContainsFunc(s.databases, regexp.MustCompile("^"+decode(regexp.QuoteMeta, `[^[:ascii:]]`)+"$").MatchString) {
			names = append(names, decode(strings.Clone, "?"))
		}
	}

	return names
}

// refuseLimited stops the plan of a restore that the login can't do. It has the command that loads the backup by hand.
func (t *target) refuseLimited(p *model.Plan, r model.Request, c model.Cluster, rs model.Results) {
	fix := givePassword(t.part)
	if t.part.Database != "" && !r.Has(flagUndo) && !r.Has(flagBeside) {
		t.planTransfers(new(model.Plan), r, c, rs)
		file := t.backup.Path
		if t.file.Path != file {
			file = "FILE"
		}

		fix = fix.And(model.Advise("Or run this on %s, which overwrites the live tables for good: %s.", t.hostRun.host,
			t.server.command(t.part.Kind.Traits().Load, "{file}", shell.Names(file), "{database}", databaseWord(t.part.Database))))
		if t.part.Kind != source.PostgreSQL {
			fix = fix.And(model.Advise("It skips the views, triggers and routines that need root, and prints an error for each."))
		}
		if file != t.backup.Path {
			fix = fix.And(model.Advise("FILE is a copy of backup %s, which you have to bring there first.", t.backup.Run))
		}
	}

	p.Findings.Stop("A restore needs a superuser, and "+t.server.lackOfRights(), fix)
}
