package postgres

import (
	_ "embed"
	"errors"
	"fmt"
	"strings"
)

// session is one client's connection. Its Contents include what its open transaction has changed.
type session struct {
	*Contents
	call   *Call
	server Server
	name   string // name is that of the database db, to which the client has connected.
	db     *Database

	inTransaction, aborted bool
}

//go:embed without_rows.sql
var withoutRows string

// execute runs one statement, and returns its rows. A statement that fails has changed nothing.
func (s *session) execute(statement []string) ([]string, error) {
	switch text := strings.ToLower(strings.Join(statement, " ")); {
	case text == "commit":
		return nil, s.commit()
	case s.aborted:
		return nil, errors.New("current transaction is aborted, commands ignored until end of transaction block")
	case text == "begin":
		s.inTransaction = true
		return nil, nil
	}
	for pattern, query := range s.queries() {
		if values, matches := match(tokens(pattern), statement); matches {
			return query(values)
		}
	}
	for pattern, change := range s.changes() {
		if values, matches := match(tokens(pattern), statement); matches {
			if err := change(values); err != nil || s.inTransaction {
				return nil, err
			}
			return nil, s.commit()
		}
	}
	for pattern := range strings.SplitSeq(withoutRows, ";\n") {
		if _, matches := match(tokens(pattern), statement); matches {
			return nil, nil
		}
	}
	return nil, fmt.Errorf("%w: %s", errUnsimulated, strings.Join(statement, " "))
}

// commit saves the session's changes, or discards them if a statement of the transaction has failed.
func (s *session) commit() error {
	s.inTransaction = false
	if !s.aborted {
		return s.server.save(s.Contents)
	}
	committed, err := s.server.Read()
	if err == nil {
		s.aborted = false
		s.Contents, s.db = committed, committed.Databases[s.name]
	}
	return err
}
