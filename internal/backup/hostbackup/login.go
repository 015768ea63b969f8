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

// This file is about the login to a server in a container, and about logins that lack a superuser's rights.

// login is how the scripts logged in to a server in a container. It contains no password.
type login struct {
	user string
	// account is the container's account that runs the client, and variable names the password or its file. Both may be "".
	account, variable string
	socket            string
	isLimited         bool
	stale             string // stale names a variable whose password the server refused.
}

var loginLine = regexp.MustCompile(`^(full|limited) (?:-|([A-Z_]+)) (?:-|([a-z]+)) (?:-|([A-Z_]+)) (.+)$`)

// readLogin parses the value that the scripts print as `login`. It returns the zero value if that value has another form.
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

// escapedInFolder matches a character that MariaDB and MySQL escape in the name of a database's folder. Most characters are written as
// their code point, but the letters of some alphabets have a shorter code.
var escapedInFolder = regexp.MustCompile(`@[0-9a-f]{4}|@..`)

var (
	databaseFolder = regexp.MustCompile(`^[\w@]+$`)
	systemFolders  = []string{"mysql", "sys", "performance_schema"}
)

// hiddenDatabases returns the databases that have a folder in the server's data directory, and that the login can't see.
// In their names, "?" stands for a letter whose code alsbot can't decode.
func (s server) hiddenDatabases() (names []string) {
	for _, folder := range s.folders {
		if !databaseFolder.MatchString(folder) || slices.Contains(systemFolders, folder) {
			continue
		}

		namePattern := regexp.MustCompile("^" + decodeFolder(folder, regexp.QuoteMeta, `[^[:ascii:]]`) + "$")
		isVisible := slices.ContainsFunc(s.databases, namePattern.MatchString)
		if !isVisible {
			names = append(names, decodeFolder(folder, strings.Clone, "?"))
		}
	}

	return names
}

// decodeFolder turns the name of a folder of MariaDB or MySQL into the name of its database. Each decoded character is passed through
// quote. A letter with a short code isn't decoded, and becomes the placeholder.
func decodeFolder(folder string, quote func(string) string, placeholder string) string {
	return escapedInFolder.ReplaceAllStringFunc(folder, func(code string) string {
		codePoint, err := strconv.ParseUint(code[1:], 16, 16)
		isShortCode := len(code) <= len("@..")
		if err != nil || isShortCode {
			return placeholder
		}
		return quote(string(rune(codePoint)))
	})
}

// refuseLimited stops the plan of a restore, because the login lacks a superuser's rights. If the restore would replace a database,
// the advice also contains the command that loads the backup by hand.
func (t *target) refuseLimited(p *model.Plan, r model.Request, c model.Cluster, rs model.Results) {
	fix := givePassword(t.part)
	replacesDatabase := t.part.Database != "" && !r.Has(flagUndo) && !r.Has(flagBeside)
	if replacesDatabase {
		t.planTransfers(new(model.Plan), r, c, rs) // This only finds out whether the backup's file is on the host.
		file := t.backup.Path
		if t.file.Path != file {
			file = "FILE"
		}

		load := t.server.command(t.part.Kind.Traits().Load, "{print}", source.PrintCommand(t.backup.Path), "{file}", shell.Names(file),
			"{database}", databaseWord(t.part.Database))
		fix = fix.And(model.Advise("Or run this on %s, which overwrites the live tables for good: %s.", t.hostRun.host, load))
		if t.part.Kind != source.PostgreSQL {
			fix = fix.And(model.Advise("It skips the views, triggers and routines that need root, and prints an error for each."))
		}
		if file != t.backup.Path {
			fix = fix.And(model.Advise("FILE is a copy of backup %s, which you have to bring there first.", t.backup.Run))
		}
	}

	p.Findings.Stop("A restore needs a superuser, and "+t.server.lackOfRights(), fix)
}
