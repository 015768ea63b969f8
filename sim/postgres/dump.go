package postgres

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"strings"
)

// A dump has the header of pg_dump's custom format, because `alsbot recover` reads that header. Then come texts, each after its
// length: the database, the version, the owner, two texts for each table, an empty text, and the rows of all tables as JSON.
// As with a real dump, a file that is cut among the rows still has its whole list of contents.

// header has the format's version and sizes, and eight integers for the compression and the time.
func header() []byte {
	return append([]byte("PGDMP\x01\x0e\x00\x04\x08\x01"), make([]byte, 8*integerSize)...)
}

// integerSize is the size of a sign and four bytes.
const integerSize = 5

var errCut = errors.New("could not read from input file: end of file")

func (c *Call) dump() error {
	if c.value("-F") != "c" {
		return errUnsimulated
	}
	file := header()
	err := c.connect(func(s *session) error {
		texts := []string{s.name, version, s.db.Owner}
		for _, table := range s.db.Tables.names() {
			texts = append(texts, kindRows, table)
		}
		data, err := json.Marshal(s.db.Tables)
		for _, text := range append(texts, "", string(data)) {
			file = append(binary.LittleEndian.AppendUint32(append(file, 0), uint32(len(text))), text...)
		}
		return err
	})
	if err == nil {
		_, err = c.Stdout.Write(file)
	}
	return err
}

// archive is a dump that has been read.
type archive struct {
	database, version, owner string
	tables                   []string
	rows                     Tables
	damage                   error // damage is set if the rows can't be read.
}

func readArchive(file []byte) (a archive, err error) {
	rest, isDump := bytes.CutPrefix(file, header())
	if !isDump {
		return a, errors.New("input file does not appear to be a valid archive")
	}
	next := func() string {
		if len(rest) < integerSize || int64(binary.LittleEndian.Uint32(rest[1:])) > int64(len(rest)-integerSize) {
			err = errCut
			return ""
		}
		end := integerSize + binary.LittleEndian.Uint32(rest[1:])
		text := string(rest[integerSize:end])
		rest = rest[end:]
		return text
	}
	a = archive{database: next(), version: next(), owner: next()}
	for next() == kindRows {
		a.tables = append(a.tables, next())
	}
	if err != nil {
		return a, err
	}
	if json.Unmarshal([]byte(next()), &a.rows) != nil {
		a.damage = errCut
	}
	return a, nil
}

// dumpRoles is `pg_dumpall --roles-only`.
func (c *Call) dumpRoles() error {
	if !c.has("--roles-only") {
		return errUnsimulated
	}
	return c.connect(func(s *session) error {
		lines := []string{"--\n-- PostgreSQL database cluster dump\n--\n\nSET client_encoding = 'UTF8';\n"}
		for _, role := range slices.Sorted(slices.Values(s.Roles)) {
			lines = append(lines, "CREATE ROLE "+identifier(role)+";", "ALTER ROLE "+identifier(role)+roleOptions+";")
		}
		c.say("%s\n\n--\n-- PostgreSQL database cluster dump complete\n--\n", strings.Join(lines, "\n"))
		return nil
	})
}
