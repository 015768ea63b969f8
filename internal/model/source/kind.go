package source

// Kind says which program holds the data.
type Kind string

// The kinds of sources. They are also the keys in the config.
const (
	PostgreSQL Kind = "postgresql"
	MariaDB    Kind = "mariadb"
	MySQL      Kind = "mysql"
	Paths      Kind = "paths"
	// Compose stands for the stacks of Docker Compose. A part of this kind contains the files of one stack.
	Compose Kind = "compose"
)

// Traits is all that alsbot knows of a kind of source outside its script.
type Traits struct {
	// Script names the kind's folder in internal/nodescript/backup. Kinds of servers with one script stand for each other in the config.
	Script string
	// Title is the name of the server's product. A kind without a title has no servers and no databases.
	Title string
	// Account and Unit are the nouns for what is counted in the file of the accounts, and in any other file.
	Account, Unit string
	// Endings and AccountsEndings contain the ends of the names of those files.
	Endings, AccountsEndings Endings
	// Oldest is the first version that works. Tested lists the versions that the tests cover, if it is uncertain whether others work.
	Oldest string
	Tested []string
	// SwitchesInSteps is true if a restore replaces a database in several steps, so that it can break off halfway.
	SwitchesInSteps bool
	// Superuser names the account that a restore needs. LoginVariable is the environment variable from which the clients read a password.
	Superuser, LoginVariable string

	// These are commands for people, with the placeholders {database}, {from} and {file}. {print} stands for PrintCommand,
	// and <PROGRAM> runs a client against the server.
	// Promote makes a replica a primary, CopyTable brings a table from another database, and Drop removes that database.
	// ReloadTable replaces the rows of a table that still exists. Without it, CopyTable replaces such a table.
	// Load puts a backup over the live database, and needs only the rights of its owner.
	Promote, CopyTable, ReloadTable, Drop, Load string
}

// withoutDefiners is a command that prints a dump of MariaDB or MySQL so that its views, triggers and routines belong to whoever loads it.
const withoutDefiners = `{print} {file} | sed -E '/^(CREATE|\/\*!5)/s/DEFINER=[^ *]+//'`

var kinds = map[Kind]Traits{
	PostgreSQL: {
		Script: "postgresql", Title: "PostgreSQL", Account: "role", Unit: "table",
		Endings: Endings{Gzip: ".dump", Zstd: ".dump.zst"}, AccountsEndings: Endings{Gzip: ".sql", Zstd: ".sql"},
		Superuser: "the superuser", LoginVariable: "PGPASSWORD",
		Promote:   "<psql> -c 'select pg_promote()' template1",
		CopyTable: "<pg_dump> -t TABLE {from} | <psql> -1 -v ON_ERROR_STOP=1 {database}",
		// If the dump fails, nothing is committed.
		ReloadTable: "{ echo 'begin; set session_replication_role = replica; delete from TABLE;'; " +
			"<pg_dump> -a -t TABLE {from} && echo 'commit;'; } | <psql> -v ON_ERROR_STOP=1 {database}",
		Drop: "<dropdb> {from}",
		Load: "{print} {file} | <pg_restore> -1 --clean --if-exists --no-owner -d {database}",
	},
	MariaDB: {
		Script: "mariadb", Title: "MariaDB", Account: "user", Unit: "table", Endings: sqlEndings, AccountsEndings: sqlEndings,
		Oldest: "10.4", SwitchesInSteps: true, Superuser: "root", LoginVariable: "MYSQL_PWD",
		Promote:   "<mariadb> -e 'stop all slaves; reset slave all; set global read_only = 0'",
		CopyTable: "<mariadb-dump> --add-drop-table {from} TABLE | <mariadb> {database}",
		Drop:      "<mariadb-admin> drop {from}",
		Load:      withoutDefiners + " | <mariadb> --force {database}",
	},
	MySQL: {
		Script: "mariadb", Title: "MySQL", Account: "user", Unit: "table", Endings: sqlEndings, AccountsEndings: sqlEndings,
		Oldest: "8.0", Tested: []string{"8.0", "8.4"}, SwitchesInSteps: true, Superuser: "root", LoginVariable: "MYSQL_PWD",
		Promote:   "<mysql> -e 'stop replica; reset replica all; set global read_only = 0'",
		CopyTable: "<mysqldump> --add-drop-table --set-gtid-purged=OFF {from} TABLE | <mysql> {database}",
		Drop:      "<mysqladmin> drop {from}",
		Load:      withoutDefiners + " | <mysql> --force {database}",
	},
	Paths:   {Script: "paths", Unit: "file", Endings: archiveEndings},
	Compose: {Script: "paths", Unit: "file", Endings: archiveEndings},
}

// Traits returns what alsbot knows of the kind. It is the zero value for an unknown kind.
func (k Kind) Traits() Traits { return kinds[k] }

// Title returns the name of a database server's product.
func (k Kind) Title() string { return kinds[k].Title }

// HasServers reports whether the data of the kind is in database servers.
func (k Kind) HasServers() bool { return k.Title() != "" }

// StandsFor reports whether a source of this kind backs up data of another kind: of the same kind, or of a server with the same script,
// as MariaDB and MySQL have.
func (k Kind) StandsFor(other Kind) bool {
	if k == other {
		return true
	}
	return k.HasServers() && kinds[k].Script == kinds[other].Script
}
