package node

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"alsbot/sim/postgres"
)

// This file connects plain hosts to package postgres. Every plain host has stand-ins for PostgreSQL's programs, so that its scripts
// never find the real ones. The stand-ins answer "not found" until the host gets a server. Nodes of ALS have no stand-ins, because
// tests of procedures give them a real server.

func databaseTools() map[string]func(*tool) int {
	all := map[string]func(*tool) int{}
	for _, name := range postgres.Programs() {
		all[name] = (*tool).postgres
	}
	return all
}

func (t *tool) postgres() int {
	call := postgres.Call{Root: t.root, Program: t.name, Args: t.args, Env: t.env, Stdin: t.stdin, Stdout: t.stdout, Stderr: t.stderr}
	return call.Run()
}

// PostgreSQL returns the server of a plain host, with which a test stops it or changes its roles. SetDatabase installs that server.
func (c *Cluster) PostgreSQL(host string) postgres.Server { return postgres.On(c.disk.path(host)) }

// InstallPostgreSQL gives a plain host the running server 15/main, unless the host has it.
func (c *Cluster) InstallPostgreSQL(host string) error {
	s := c.servers[host]
	if s == nil || !s.plain {
		return fmt.Errorf("installing PostgreSQL: the cluster has no plain host %s", host)
	}
	err := os.MkdirAll(s.root+postgres.BinDir, 0o755)
	for _, name := range postgres.Programs() {
		if failure := os.Symlink(filepath.Join(s.root, "usr/bin", name), filepath.Join(s.root, postgres.BinDir, name)); !os.IsExist(failure) {
			err = errors.Join(err, failure)
		}
	}
	return errors.Join(err, postgres.Install(s.root))
}

// SetDatabase creates or replaces a database of a plain host, and installs PostgreSQL if necessary.
// The database belongs to a role with the same name.
func (c *Cluster) SetDatabase(host, name string, tables postgres.Tables) error {
	if err := c.InstallPostgreSQL(host); err != nil {
		return err
	}
	return c.PostgreSQL(host).Update(func(all *postgres.Contents) error {
		if !slices.Contains(all.Roles, name) {
			all.Roles = append(all.Roles, name)
		}
		all.Databases[name] = &postgres.Database{Owner: name, Tables: postgres.Tables{}}
		maps.Copy(all.Databases[name].Tables, tables)
		return nil
	})
}

// Databases returns the databases of a host by their names, without the two that every server has.
func (c *Cluster) Databases(host string) (map[string]*postgres.Database, error) {
	all, err := c.PostgreSQL(host).Read()
	if err != nil {
		return nil, err
	}
	delete(all.Databases, "postgres")
	delete(all.Databases, "template1")
	return all.Databases, nil
}

// DropDatabase removes a database of a host. The role that has owned it stays.
func (c *Cluster) DropDatabase(host, name string) error {
	return c.PostgreSQL(host).Update(func(all *postgres.Contents) error {
		if all.Databases[name] == nil {
			return fmt.Errorf("%s has no database %s", host, name)
		}
		delete(all.Databases, name)
		return nil
	})
}
