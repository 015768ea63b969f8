package postgres

import (
	"errors"
	"strings"
)

// script is the state of psql while it runs its input.
type script struct {
	*session
	variables map[string]string
}

// psql prints rows as it does with the options -A and -t.
func (c *Call) psql() error {
	input, err := c.read(c.value("-f"))
	if err != nil {
		return err
	}
	text := string(input)
	if c.has("-1") {
		text = "begin;\n" + text + "\n; commit"
	}
	variables := map[string]string{}
	for _, assignment := range c.options["-v"] {
		name, value, _ := strings.Cut(assignment, "=")
		variables[name] = value
	}
	err = c.connect(func(s *session) error { return script{s, variables}.run(text) })
	if _, printed := errors.AsType[statusError](err); err != nil && !printed {
		c.complain("psql: error: %s", err)
		return statusError(2)
	}
	return err
}

func (s script) run(text string) error {
	var statement []string
	for _, token := range append(tokens(text), ";") {
		switch words := strings.Fields(token); {
		case len(words) == 3 && words[0] == `\set`:
			s.variables[words[1]] = words[2]
		case token == ";" || words[0] == `\gexec`:
			if err := s.send(statement, token != ";"); err != nil {
				return err
			}
			statement = nil
		default:
			statement = append(statement, s.expand(token)...)
		}
	}
	return nil
}

// expand replaces :name, :'name' and :"name" by the variable's value.
func (s script) expand(token string) []string {
	name, isVariable := strings.CutPrefix(token, ":")
	value, isSet := s.variables[strings.Trim(name, `'"`)]
	switch {
	case !isVariable || !isSet:
		return []string{token}
	case isQuoted(name):
		return []string{quoted(value, name[:1])}
	}
	return tokens(value)
}

// send runs a statement, and prints its rows or runs them as statements. It returns an error only if psql has to stop.
func (s script) send(statement []string, runsRows bool) error {
	if len(statement) == 0 {
		return nil
	}
	rows, err := s.execute(statement)
	if err != nil {
		s.aborted = s.inTransaction && !s.isOn("ON_ERROR_ROLLBACK")
		s.call.complain("psql:<stdin>:1: ERROR:  %s", err)
		if s.call.has("-b") {
			s.call.complain("psql:<stdin>:1: STATEMENT:  %s;", strings.Join(statement, " "))
		}
		if s.isOn("ON_ERROR_STOP") {
			return statusError(3)
		}
		return nil
	}
	if runsRows {
		return s.run(strings.Join(rows, ";"))
	}
	for _, row := range rows {
		s.call.say("%s", row)
	}
	return nil
}

func (s script) isOn(variable string) bool {
	return s.variables[variable] == "1" || s.variables[variable] == "on"
}
