package postgres

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// These are the kinds of entries in a dump's list of contents.
const kindDatabase, kindTable, kindRows = "DATABASE", "TABLE", "TABLE DATA"

// entry is a line in a dump's list of contents.
type entry struct {
	id, catalogue      int
	kind, schema, name string
}

// restore is pg_restore. It lists a dump, writes it as SQL, or loads it into a database.
func (c *Call) restore() error {
	file, err := c.read(strings.Join(c.operands, ""))
	if err != nil {
		return err
	}
	a, err := readArchive(file)
	if err != nil {
		return err
	}
	entries, err := c.chooseEntries(a)
	switch {
	case err != nil:
		return err
	case c.has("-l"):
		c.say(";\n;     dbname: %s\n;     Dumped from database version: %s\n;", a.database, a.version)
		for _, e := range entries {
			c.say("%d; %d %d %s %s %s %s", e.id, e.catalogue, oid(e.name), e.kind, e.schema, e.name, a.owner)
		}
		return nil
	case a.damage != nil && slices.ContainsFunc(entries, func(e entry) bool { return e.kind == kindRows }):
		return a.damage
	case c.has("-d") == c.has("-f"):
		return errors.New("one of -d/--dbname and -f/--file must be specified")
	case c.has("-f"):
		return c.writeSQL(a, entries)
	case c.has("-C"):
		return errUnsimulated
	}
	return c.connect(func(s *session) error { return c.load(s, a, entries) })
}

// chooseEntries returns the entries that the options -C, -s and -L ask for.
func (c *Call) chooseEntries(a archive) (all []entry, err error) {
	const pgDatabase, pgClass = 1262, 1259
	if c.has("-C") {
		all = append(all, entry{1, pgDatabase, kindDatabase, "-", a.database})
	}
	var data []entry
	for i, table := range a.tables {
		all = append(all, entry{2 + 2*i, pgClass, kindTable, "public", table})
		data = append(data, entry{3 + 2*i, 0, kindRows, "public", table})
	}
	if !c.has("-s") {
		all = append(all, data...)
	}
	if !c.has("-L") {
		return all, nil
	}
	list, err := os.ReadFile(c.value("-L"))
	var chosen []entry
	for line := range strings.Lines(string(list)) {
		if i := slices.IndexFunc(all, func(e entry) bool { return strings.HasPrefix(line, fmt.Sprint(e.id, ";")) }); i >= 0 {
			chosen = append(chosen, all[i])
		}
	}
	return chosen, err
}

// definition returns the statements that create a database or a table.
func (c *Call) definition(a archive, e entry) []string {
	object, options := "TABLE public."+identifier(e.name), " (line text)"
	if e.kind == kindDatabase {
		object, options = "DATABASE "+identifier(e.name), databaseOptions
	}
	if c.has("--no-owner") {
		return []string{"CREATE " + object + options}
	}
	return []string{"CREATE " + object + options, "ALTER " + object + " OWNER TO " + identifier(a.owner)}
}

func (c *Call) writeSQL(a archive, entries []entry) error {
	lines := []string{"SET lock_timeout = 0;", "SET client_encoding = 'UTF8';"}
	for _, e := range entries {
		if e.kind == kindRows {
			lines = slices.Concat(lines, []string{"COPY public." + identifier(e.name) + " (line) FROM stdin;"}, a.rows[e.name], []string{`\.`})
			continue
		}
		lines = append(lines, fmt.Sprintf("\n--\n-- Name: %s; Type: %s; Schema: %s; Owner: %s\n--\n", e.name, e.kind, e.schema, a.owner),
			strings.Join(c.definition(a, e), ";\n")+";")
		if e.kind == kindDatabase {
			lines = append(lines, `\connect `+identifier(e.name))
		}
	}
	text := strings.Join(lines, "\n")
	if file := c.value("-f"); file != "-" {
		return os.WriteFile(file, []byte(text+"\n"), 0o600)
	}
	c.say("%s", text)
	return nil
}

// load goes on after an entry that the server refuses, unless it has the option -e.
func (c *Call) load(s *session, a archive, entries []entry) error {
	ignored := 0
	for _, e := range entries {
		if err := c.loadEntry(s, a, e); err != nil {
			c.complain("pg_restore: error: could not execute query: ERROR:  %s", err)
			if c.has("-e") {
				return statusError(1)
			}
			ignored++
		}
	}
	if ignored > 0 {
		c.complain("pg_restore: warning: errors ignored on restore: %d", ignored)
		return statusError(1)
	}
	return nil
}

func (c *Call) loadEntry(s *session, a archive, e entry) error {
	if c.has("-v") {
		doing := map[string]string{kindTable: "creating TABLE", kindRows: "processing data for table"}[e.kind]
		c.complain(`pg_restore: %s "public.%s"`, doing, e.name)
	}
	if e.kind == kindRows {
		if err := s.requireTable(e.name); err != nil {
			return err
		}
		s.db.Tables[e.name] = append(s.db.Tables[e.name], a.rows[e.name]...)
		return s.commit()
	}
	for _, statement := range c.definition(a, e) {
		if _, err := s.execute(tokens(statement)); err != nil {
			return err
		}
	}
	return nil
}
