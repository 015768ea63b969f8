// Package postgres simulates PostgreSQL 15 as Debian installs it, as far as alsbot's backups and restores use it.
// A server is a data directory with one JSON file. It has no process and no socket: each client works on that file under a lock.
//
// A server has roles and databases, and a database has tables whose rows are lines of text. There are no functions, indexes, grants,
// sessions or replicas, and every client is a superuser. An unknown option or statement is an error. To add a statement, add it to
// statements.go, or to without_rows.sql if it asks for objects that no simulated server has.
package postgres

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// BinDir is where a host with a server has the programs.
const BinDir = "/usr/lib/postgresql/15/bin"

const (
	version   = "15.14"
	superuser = "postgres"

	// These paths are below a host's root.
	dataDir    = "/var/lib/postgresql/15/main"
	configFile = "/etc/postgresql/15/main/postgresql.conf"
	logFile    = "/var/log/postgresql/postgresql-15-main.log"

	// These files are in a data directory. A server runs for as long as it has the file pidFile.
	contentsFile = "contents.json"
	pidFile      = "postmaster.pid"
)

// Tables has the rows of each table, by the table's name.
type Tables map[string][]string

func (t Tables) names() []string { return slices.Sorted(maps.Keys(t)) }

// Database is one database of a server.
type Database struct {
	Owner  string // Owner is the role that owns the database and its tables.
	Tables Tables
	// OnlySuperusers is true while the connection limit is 0, so that no application can use the database.
	OnlySuperusers bool
}

// Contents is all that a server stores.
type Contents struct {
	Roles     []string
	Databases map[string]*Database // Databases includes postgres and template1.
}

func (c *Contents) database(name string) (*Database, error) {
	if db := c.Databases[name]; db != nil {
		return db, nil
	}
	return nil, fmt.Errorf("database %q does not exist", name)
}

func (c *Contents) requireRole(name string) error {
	if !slices.Contains(c.Roles, name) {
		return fmt.Errorf("role %q does not exist", name)
	}
	return nil
}

// oid returns the number of a table or a database. Lower numbers belong to PostgreSQL's own objects.
func oid(name string) uint32 { return 16384 + crc32.ChecksumIEEE([]byte(name))/2 }

// Server is a server with its data directory. Its methods also work while it is stopped.
type Server struct{ dir string }

// On returns the server 15/main of the host whose files are below root. Its methods fail unless Install has created it.
func On(root string) Server { return Server{root + dataDir} }

// Install gives a host a running server without any data. It leaves an existing server as it is.
func Install(root string) (err error) {
	s := On(root)
	if s.has(contentsFile) {
		return nil
	}
	for file, text := range map[string]string{configFile: "port = 5432\n", logFile: "LOG:  database system is ready to accept connections\n"} {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(root+file), 0o755), os.WriteFile(root+file, []byte(text), 0o644))
	}
	return errors.Join(err, s.create(), s.Start())
}

func (s Server) create() error {
	first := &Contents{Roles: []string{superuser}, Databases: map[string]*Database{}}
	for _, name := range []string{"postgres", "template1"} {
		first.Databases[name] = &Database{Owner: superuser, Tables: Tables{}}
	}
	return errors.Join(os.MkdirAll(s.dir, 0o700), s.save(first))
}

func (s Server) has(file string) bool {
	_, err := os.Stat(filepath.Join(s.dir, file))
	return err == nil
}

// Start makes the server accept clients.
func (s Server) Start() error { return os.WriteFile(filepath.Join(s.dir, pidFile), nil, 0o600) }

// Stop makes a running server refuse clients until Start is called.
func (s Server) Stop() error { return os.Remove(filepath.Join(s.dir, pidFile)) }

// Read returns a copy of what the server has committed.
func (s Server) Read() (*Contents, error) {
	text, err := os.ReadFile(filepath.Join(s.dir, contentsFile)) // The file is replaced whole, so this needs no lock.
	if err != nil {
		return nil, fmt.Errorf("reading the simulated PostgreSQL server: %w", err)
	}
	c := new(Contents)
	return c, json.Unmarshal(text, c)
}

// Update changes the server's contents in one step. If change returns an error, nothing changes.
func (s Server) Update(change func(*Contents) error) error {
	return s.locked(func(c *Contents) error {
		if err := change(c); err != nil {
			return err
		}
		return s.save(c)
	})
}

// locked calls use with the server's contents, and keeps other writers out meanwhile.
func (s Server) locked(use func(*Contents) error) error {
	dir, err := os.Open(s.dir)
	if err != nil {
		return fmt.Errorf("locking the simulated PostgreSQL server: %w", err)
	}
	defer func() { _ = dir.Close() }() // Closing releases the lock.
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX)
	}
	c, unread := s.Read()
	if err := errors.Join(err, unread); err != nil {
		return err
	}
	return use(c)
}

func (s Server) save(c *Contents) error {
	file := filepath.Join(s.dir, contentsFile)
	text, err := json.Marshal(c)
	if err := errors.Join(err, os.WriteFile(file+".new", text, 0o600)); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
