package hostbackup

import (
	"regexp"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/shell"
)

// This file writes the commands for a database server that people paste into the shell of its host.

// programInTemplate matches the name of a client in one of the commands of a kind of source.
var programInTemplate = regexp.MustCompile(`<[\w-]+>`)

// command returns a shell command for people to paste, from a template such as "<dropdb> {from}". Each <PROGRAM> becomes the command that
// runs that client against this server. values contains pairs of a placeholder and its replacement, which must already be quoted for a
// shell.
func (s server) command(template string, values ...string) model.Typed {
	text := programInTemplate.ReplaceAllStringFunc(template, func(program string) string {
		isFirstOfPipe := strings.Index(template, program) < strings.Index(template, " | ")
		needsInput := !isFirstOfPipe
		return s.client(strings.Trim(program, "<>"), needsInput)
	})
	return model.Typed(strings.NewReplacer(values...).Replace(text))
}

// socketOfPostgreSQL matches the path of a PostgreSQL socket. Its groups are the directory and the port.
var socketOfPostgreSQL = regexp.MustCompile(`^(/[\w/.-]+)/\.s\.PGSQL\.(\d+)$`)

// client returns the beginning of a command that runs a program against the server. needsInput is true if the program may read its
// standard input. A password is read from its variable inside the container, so the command never contains it.
func (s server) client(program string, needsInput bool) string {
	isPostgreSQL := s.Kind == source.PostgreSQL
	switch {
	case s.Container() == "" && isPostgreSQL:
		return "sudo -u postgres " + program + " --cluster " + shell.Names(s.Server)
	case s.Container() == "":
		return "sudo " + program
	}

	words := []string{"sudo docker exec"}
	if needsInput {
		words = append(words, "-i")
	}
	if s.login.account != "" {
		words = append(words, "-u", shell.Names(s.login.account))
	}

	words = append(words, shell.Names(s.Container()))
	if s.login.variable != "" {
		password := "$" + s.login.variable
		if strings.HasSuffix(s.login.variable, "_FILE") {
			password = `$(cat "` + password + `")`
		}
		// A message would mask all that follows PGPASSWORD=, so the variable's name is an argument.
		words = append(words, `sh -c 'export "$0=`+password+`"; exec "$@"'`, s.Kind.Traits().LoginVariable)
	}

	words = append(words, program)
	if m := socketOfPostgreSQL.FindStringSubmatch(s.login.socket); m != nil {
		words = append(words, "-h", m[1], "-p", m[2])
	}

	userOption := "-h localhost -u"
	if isPostgreSQL {
		userOption = "-U"
	}
	return strings.Join(append(words, userOption, clientWord(s.login.user, "USER")), " ")
}

// promotion returns the command that makes a replica a primary. Debian's command also works before PostgreSQL 12.
func (s server) promotion() model.Typed {
	if s.Kind == source.PostgreSQL && s.Container() == "" {
		return model.Typed("sudo pg_ctlcluster " + shell.Names(s.Server) + " promote")
	}
	return s.command(s.Kind.Traits().Promote)
}

// databaseWord returns the name of a database for a client's command line, or the placeholder DATABASE if that wouldn't be safe.
func databaseWord(name string) string { return clientWord(name, "DATABASE") }

var plainForClients = regexp.MustCompile(`^[\pL\d_][\pL\d_.-]*$`)

// clientWord returns a name if a database's client takes it as it is, and otherwise a placeholder. Quotes wouldn't help: a client reads
// some names as options or as addresses, and whoever can create a database chooses its name.
func clientWord(name, placeholder string) string {
	if plainForClients.MatchString(name) {
		return shell.Names(name)
	}
	return placeholder
}
