package postgres

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file has the statements that a server knows. In a pattern, a question mark stands for a name or a value, and the pattern's
// function gets those values in their order. Spacing and the case of words don't matter.

const (
	ofUserTables = ` from pg_class where relkind = 'r' and relpersistence <> 't' and oid >= 16384`

	databasesInHex = `select 'database=' || encode(convert_to(datname, 'SQL_ASCII'), 'hex') || ' ' || datallowconn
		from pg_database where datname not in ('template0', 'template1') order by datname`

	tablesWithNumbers = `select c.oid || E'\tnote=' || case when e.objid is null then 'table ' else 'extension ' end || c.oid::regclass
		from pg_class c left join pg_depend e on e.classid = 'pg_class'::regclass and e.objid = c.oid and e.deptype = 'e'
		where c.relkind = 'r' and c.relpersistence <> 't' and c.oid >= 16384
		and case when e.objid is null then true else pg_relation_size(c.oid) > 0 end`

	ownTables = `select count(*) from pg_class c where relkind in ('r', 'p', 'v', 'm', 'f') and relpersistence <> 't' and oid >= 16384
		and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')`

	// Dumps create every database and every role with these options.
	databaseOptions = ` WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C.UTF-8'`
	roleOptions     = ` WITH INHERIT LOGIN`
)

// query returns the rows of a statement that only reads.
type query func(values []string) ([]string, error)

func rows(all ...string) query { return func([]string) ([]string, error) { return all, nil } }

func rowForEach(names []string, row func(name string) string) query {
	return func([]string) (all []string, _ error) {
		for _, name := range names {
			all = append(all, row(name))
		}
		return all, nil
	}
}

func (s *session) queries() map[string]query {
	databases := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Databases)), func(name string) bool { return name == "template1" })
	return map[string]query{
		`show data_directory`:                              rows(s.server.dir),
		`select rolname from pg_roles`:                     rows(s.Roles...),
		`select spcname from pg_tablespace`:                rows("pg_default", "pg_global"),
		`select pg_import_system_collations('pg_catalog')`: rows("0"),
		`select pg_database_size(?)`:                       s.size,
		`select count(*) from only public.?`:               s.countRows,
		`select 'count=' || count(*)` + ofUserTables:       rows(fmt.Sprint("count=", len(s.db.Tables))),

		`select 'count=' || count(*) from pg_roles where rolname !~ '^pg_'`: rows(fmt.Sprint("count=", len(s.Roles))),

		ownTables:      rows(fmt.Sprint(len(s.db.Tables))),
		databasesInHex: rowForEach(databases, func(name string) string { return fmt.Sprintf("database=%x true", name) }),
		tablesWithNumbers: rowForEach(s.db.Tables.names(), func(name string) string {
			return fmt.Sprintf("%d\tnote=table public.%s", oid(name), identifier(name))
		}),
		`select 'select count(*) from only ' || oid::regclass` + ofUserTables: rowForEach(s.db.Tables.names(), func(name string) string {
			return "select count(*) from only public." + identifier(name)
		}),
		`select oid from pg_database where datname = ? and ? <> ''`: func(v []string) ([]string, error) {
			if s.Databases[v[0]] == nil || v[1] == "" {
				return nil, nil
			}
			return []string{fmt.Sprint(oid(v[0]))}, nil
		},
		`select datname from pg_database where datname ~ ?`: func(v []string) ([]string, error) {
			pattern, err := regexp.Compile(v[0])
			return slices.DeleteFunc(databases, func(name string) bool { return err != nil || !pattern.MatchString(name) }), err
		},
	}
}

func (s *session) size(v []string) ([]string, error) {
	db, err := s.database(v[0])
	if err != nil {
		return nil, err
	}
	const catalogue, page = 7 << 20, 8 << 10
	size := catalogue
	for _, table := range db.Tables {
		size += page + len(strings.Join(table, "\n"))
	}
	return []string{fmt.Sprint(size)}, nil
}

func (s *session) countRows(v []string) ([]string, error) {
	return []string{fmt.Sprint(len(s.db.Tables[v[0]]))}, s.requireTable(v[0])
}

func (s *session) requireTable(name string) error {
	if _, exists := s.db.Tables[name]; !exists {
		return fmt.Errorf("relation %q does not exist", "public."+name)
	}
	return nil
}

// change carries out a statement that writes.
type change func(values []string) error

func (s *session) changes() map[string]change {
	return map[string]change{
		`create role ?`:              s.createRole,
		`alter role ?` + roleOptions: func(v []string) error { return s.requireRole(v[0]) },

		`create database ?` + databaseOptions:  s.createDatabase,
		`drop database ?`:                      s.dropDatabase,
		`alter database ? rename to ?`:         s.renameDatabase,
		`alter database ? owner to ?`:          s.setOwner,
		`alter database ? connection limit 0`:  s.alter(func(db *Database) { db.OnlySuperusers = true }),
		`alter database ? connection limit -1`: s.alter(func(db *Database) { db.OnlySuperusers = false }),
		`revoke all on database ? from public`: s.alter(func(*Database) {}),

		`create table public.? (line text)`: s.createTable,
		`alter table public.? owner to ?`:   func(v []string) error { return errors.Join(s.requireTable(v[0]), s.requireRole(v[1])) },
	}
}

// alter returns a change of the database that the statement names first.
func (s *session) alter(do func(*Database)) change {
	return func(v []string) error {
		db, err := s.database(v[0])
		if err == nil {
			do(db)
		}
		return err
	}
}

func (s *session) createRole(v []string) error {
	if slices.Contains(s.Roles, v[0]) {
		return fmt.Errorf("role %q already exists", v[0])
	}
	s.Roles = append(s.Roles, v[0])
	return nil
}

func (s *session) createDatabase(v []string) error {
	switch {
	case s.inTransaction:
		return errors.New("CREATE DATABASE cannot run inside a transaction block")
	case s.Databases[v[0]] != nil:
		return fmt.Errorf("database %q already exists", v[0])
	}
	s.Databases[v[0]] = &Database{Owner: superuser, Tables: Tables{}}
	return nil
}

func (s *session) dropDatabase(v []string) error {
	switch {
	case s.inTransaction:
		return errors.New("DROP DATABASE cannot run inside a transaction block")
	case v[0] == s.name:
		return errors.New("cannot drop the currently open database")
	}
	return s.alter(func(*Database) { delete(s.Databases, v[0]) })(v)
}

func (s *session) renameDatabase(v []string) error {
	switch {
	case v[0] == s.name:
		return errors.New("current database cannot be renamed")
	case s.Databases[v[1]] != nil:
		return fmt.Errorf("database %q already exists", v[1])
	}
	return s.alter(func(db *Database) {
		s.Databases[v[1]] = db
		delete(s.Databases, v[0])
	})(v)
}

func (s *session) setOwner(v []string) error {
	if err := s.requireRole(v[1]); err != nil {
		return err
	}
	return s.alter(func(db *Database) { db.Owner = v[1] })(v)
}

func (s *session) createTable(v []string) error {
	if s.requireTable(v[0]) == nil {
		return fmt.Errorf("relation %q already exists", v[0])
	}
	s.db.Tables[v[0]] = nil
	return nil
}
