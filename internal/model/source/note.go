package source

// This file contains the kinds of notes, and the table that says which of them make a backup or a restore incomplete.

// NoteKind says what a note is about. The scripts print these words, and the records of backups store them.
type NoteKind string

// The notes about a backup.
const (
	NoPath       NoteKind = "path"         // A path of the source didn't exist.
	Secret       NoteKind = "secret"       // A path of the source is one of alsbot's own secrets, which no backup contains.
	Emptied      NoteKind = "emptied"      // A path had no files, and an earlier backup contains some.
	Empty        NoteKind = "empty"        // A path had no files, and nothing is wrong with that.
	MayBeEmpty   NoteKind = "may-be-empty" // Somebody accepted that a path is empty. Each backup passes this note on to the next.
	Departed     NoteKind = "departed"     // A place of an earlier backup is gone or empty. The layout contains the details.
	Unmounted    NoteKind = "unmounted"    // The disk of a departed place is no longer mounted.
	Unfinished   NoteKind = "unfinished"   // A restore had put only a part of a place's files back.
	NoFolder     NoteKind = "folder"       // A stack's folder contains other data too, so only the files that Compose reads are saved.
	NoProject    NoteKind = "project"      // A file that Compose reads for a stack isn't on the host.
	NoVariable   NoteKind = "variable"     // A stack's containers were created with a variable that none of its files sets.
	Uncomposed   NoteKind = "uncomposed"   // Compose couldn't read a stack's files.
	Share        NoteKind = "share"        // A share is left out.
	OfAlsbot     NoteKind = "own"          // A stack has something in a directory of backups or copies, which is left out.
	OfSystem     NoteKind = "system"       // A stack mounts a socket or one of the system's own directories, which is left out.
	LossAccepted NoteKind = "accepted"     // The series ended on purpose. No record stores this note: planning adds it.
	Live         NoteKind = "live"         // The files of a running database server were read, without a dump and without a pause.
	Paused       NoteKind = "paused"       // A container was paused while the files of its database server were copied.
	Unlocked     NoteKind = "unlocked"     // A table without transactions was dumped without a lock.
	Float        NoteKind = "float"        // A table's values of the type FLOAT lost digits in the dump.
	NoTable      NoteKind = "table"        // The server has a table whose rows the dump lacks.
	NoRoutine    NoteKind = "routine"      // The login couldn't read a stored routine, so the dump contains none.
	Torn         NoteKind = "torn"         // A SQLite database changed while it was read as a file.
	Rewritten    NoteKind = "rewritten"    // A file changed during each attempt to read it.
	Changed      NoteKind = "changed"      // A file only grew, or vanished, while it was read.
	Stalled      NoteKind = "stalled"      // The server is a replica that received no data. The subject is the cause.
	Link         NoteKind = "link"         // A link leads to something that no source saves.
	NoAccount    NoteKind = "account"      // An account couldn't be read.
	Inactive     NoteKind = "inactive"     // An account is left out, because the server itself ignores it.
	Unsurveyed   NoteKind = "unsurveyed"   // The search for links and databases failed.
	Uncompared   NoteKind = "uncompared"   // The server's list of tables couldn't be read.
	Idle         NoteKind = "idle"         // A primary's subscription or source delivered no data.
	ReadOnly     NoteKind = "read-only"    // The server is read-only, and the subject names what couldn't be read.
	Behind       NoteKind = "behind"       // A replica was far behind its primary. The subject says how far.
	OfExtension  NoteKind = "extension"    // An extension's table has rows that pg_dump doesn't save.
	SameDisk     NoteKind = "same-disk"    // The repository is on the same disk as the files that it saves.
	Unread       NoteKind = "unread"       // restic couldn't read a file.
	History      NoteKind = "history"      // A system-versioned table has old rows that the dump lacks.
)

// The notes about an export of ALS.
const (
	NoPart    NoteKind = "part"       // An earlier version of kato exported a part that this export lacks.
	OtherNode NoteKind = "other-node" // Another node has the filesystem service too, and kato reads only its own node's files.
	Readable  NoteKind = "readable"   // The archive's filesystem ignores file modes. The subject is the mode.
	InMemory  NoteKind = "in-memory"  // The archive's filesystem is in memory, and the archive gets no copy.
)

// The notes about a restore or a rehearsal. The switch is the step that puts a loaded database in the place of the live one.
const (
	Broken     NoteKind = "broken"     // An object made the load fail.
	Damaged    NoteKind = "damaged"    // A damaged live table kept the switch from beginning.
	Outside    NoteKind = "outside"    // A live table has a directory of its own, which keeps the switch from beginning.
	Referrer   NoteKind = "referrer"   // Another database has a foreign key to a live table, which keeps the switch from beginning.
	Moved      NoteKind = "moved"      // A table lost its own directory.
	Aside      NoteKind = "aside"      // A switch was taken back, and this database contains the tables that were live for a moment.
	AppArmor   NoteKind = "apparmor"   // A profile may have kept the throw-away server from starting.
	LeftOut    NoteKind = "left-out"   // An object didn't load, and the rest did.
	Unfilled   NoteKind = "unfilled"   // A materialized view couldn't be filled.
	Skipped    NoteKind = "skipped"    // A statement about an account, a grant or a setting was refused.
	Created    NoteKind = "created"    // An account was created.
	Reader     NoteKind = "reader"     // An account can read the database beside the live one.
	Tablespace NoteKind = "tablespace" // The server lacks one of these tablespaces.
	Guessed    NoteKind = "guessed"    // A parent folder was created, and its backup has no owner and mode for it.
	Unlinked   NoteKind = "unlinked"   // A path of the config was a link to a place, and no longer leads there.
	NoUser     NoteKind = "no-user"    // The host lacks a user who owned files.
	Renumbered NoteKind = "renumbered" // A user who owned files has another number now, and restic restores by number.
	TarWarning NoteKind = "tar"
)

// Class says what a kind of note means for the result. Every class below Gap is harmless.
type Class int

// The classes of notes, the lightest first. The zero value is no class, so that each row of the table has to state one.
const (
	Internal Class = iota + 1 // The note is a fact for the code, which writes its own sentence about it.
	Detail                    // The note is only in the run's report.
	Remark                    // The note is in the summary.
	Concern                   // No data is missing, but the note needs attention.
	Gap                       // Data is missing or may be wrong, so the backup or the restore is incomplete.
)

// meaning is one row of the table meanings. It says how serious a kind of note is, and how to describe it.
type meaning struct {
	kind  NoteKind
	class Class
	// words is a clause in which the subjects take the place of %s. fix says in whole sentences what to do.
	words, fix string
	// varies is true if the subject differs from one backup to the next, so that it can't be accepted by its name.
	varies bool
}

// PageOfDumps shows how to back up a server that no source reaches.
const PageOfDumps = "docs/reference/host-backups.md#running-databases"

// meanings has a row for each kind of note. The order is that of messages: the worst first.
var meanings = []meaning{
	{kind: Stalled, class: Gap, words: "it is from a replica that receives no data: %s",
		fix: "Repair the replication, or back up the primary."},
	{kind: NoPath, class: Gap, words: "it lacks these paths, which didn't exist: %s",
		fix: "If a path is lost, restore it. Otherwise correct `paths` or `on` in backup.sources."},
	{kind: Secret, class: Gap, words: "it lacks these paths, because alsbot's own secrets stay out of every backup: %s",
		fix: "Remove them from backup.sources, and save them as docs/guide/back-up.md#save-alsbots-own-keys shows."},
	{kind: Emptied, class: Gap, words: "it lacks the files of these paths, which had become empty: %s",
		fix: "Mount or restore what is missing, and back up again."},
	{kind: Unmounted, class: Gap, words: "it lacks the files of %s, where no disk is mounted",
		fix: "Mount that disk, and restart what uses it. Then back up again."},
	{kind: Unfinished, class: Gap, words: "it has only a part of %s, because a restore didn't end",
		fix: "Repeat that restore, and back up again."},
	{kind: Live, class: Gap, words: "these databases were running while their files were read, and may be corrupt in it: %s",
		fix: "Back up such a database with a dump, as " + PageOfDumps + " shows."},
	{kind: Unlocked, class: Gap, words: "these tables were read without a lock, and may be of different moments: %s",
		fix: "Back up again when no long statement uses them, or convert them to InnoDB."},
	{kind: Float, class: Gap, words: "it has only 6 digits of each FLOAT in %s",
		fix: "Back up again when no long transaction uses that table, or change its columns to DOUBLE."},
	{kind: NoTable, class: Gap, words: "it lacks the rows of %s",
		fix: "Check the host's option files for ignore-table. A standby can't save unlogged tables."},
	{kind: History, class: Gap, words: "it lacks the old versions of the rows in %s",
		fix: "A dump has those only from MariaDB 10.11 on, and only if they are versioned by time."},
	{kind: NoRoutine, class: Gap, words: "it lacks these routines, because only root can read some of them: %s",
		fix: "Give the container the password of root, as docs/reference/containers.md#passwords shows."},
	{kind: Torn, class: Gap, words: "these SQLite databases have changed while they were read, and may be corrupt in it: %s",
		fix: "Install sqlite3 there, and leave room for a copy of the database in /var/backups."},
	{kind: Rewritten, class: Gap, words: "these files kept changing while they were read, and may be corrupt in it: %s",
		fix: "Stop their program during the backup, with a hook. Or let it write a dump, and add the files to `exclude`."},
	{kind: Unread, class: Gap, words: "it lacks these files, which restic couldn't read: %s",
		fix: "Check their disk, or add them to `exclude`."},
	{kind: Link, class: Gap, words: "it has these links, but not what they lead to: %s",
		fix: "To save what a link leads to, add the link to the source's `paths`. Otherwise, add it to its `exclude`."},
	{kind: NoProject, class: Gap, words: "it lacks these files of Compose, which the host doesn't have: %s",
		fix: "If a manager such as Portainer has them, back up that manager."},
	{kind: NoVariable, class: Gap, words: "it lacks variables that the stack was started with: %s",
		fix: "Write them into the stack's .env, and back up again."},
	{kind: Uncomposed, class: Gap, varies: true, words: "its files may not start the stack, because Compose fails with %s",
		fix: "Correct the stack's files, or install Compose for root. Then back up again."},
	{kind: NoAccount, class: Gap, words: "it lacks accounts that couldn't be read: %s",
		fix: "Repair or drop those accounts."},
	{kind: Behind, class: Gap, varies: true, words: "it is from a replica that is %s behind",
		fix: "Let the replica catch up, or back up the primary."},
	{kind: ReadOnly, class: Gap, words: "its data may be old, because its server is read-only, and its %s couldn't be checked",
		fix: "Give alsbot's login the rights of a superuser, or back up the primary."},
	{kind: Unsurveyed, class: Gap, words: "its links and databases weren't checked, because %s has failed",
		fix: "Check that root can run that program there."},
	{kind: Uncompared, class: Gap, words: "it wasn't compared with the tables of %s, because their list couldn't be read",
		fix: "Check the server's log, and back up again."},
	{kind: NoPart, class: Gap, words: "it lacks these parts, which an earlier version of kato has exported: %s",
		fix: "Check with `tar -tzf` whether the archive has them under other names."},
	{kind: OtherNode, class: Gap, words: "it lacks the filesystem service's files on %s, because kato reads only those of one node",
		fix: "Schedule `export node --node IP` for each of those nodes."},

	{kind: Readable, class: Concern, words: "other users of its node may be able to read it, because its mode is %s",
		fix: "Mount that filesystem so that only its owner can read it (for CIFS: file_mode=0600,dir_mode=0700), or choose another directory."},
	{kind: InMemory, class: Concern, words: "a reboot would erase it, because %s is in memory",
		fix: "Choose a directory on a disk, or set backup.fetch."},
	{kind: SameDisk, class: Concern, words: "its repository would be lost together with %s, because both are on one disk",
		fix: "Move the repository to another machine, and change backup.restic.repository."},
	{kind: Idle, class: Concern, words: "its server receives no data from %s"},
	{kind: NoFolder, class: Remark, words: "it has only the stack's own files and mounts from %s"},
	{kind: OfAlsbot, class: Remark, words: "it lacks all that is in %s, because alsbot keeps its own files there"},
	{kind: Inactive, class: Remark, words: "it lacks these accounts, which the server itself ignores: %s"},
	// A place that was deleted is a problem of its own. The backup contains all that the host has.
	{kind: Departed, class: Detail, words: "it lacks what earlier backups have: %s"},
	// The search for data without a backup reports a share, and a mount of the host's own, if they have data.
	{kind: Share, class: Detail, words: "these shares are left out: %s"},
	{kind: OfSystem, class: Detail, words: "these mounts belong to the host, and are left out: %s"},
	{kind: Paused, class: Detail, words: "these containers were paused while their databases were copied: %s"},
	{kind: Changed, class: Detail, words: "these files have grown or vanished while they were read: %s"},
	// CREATE EXTENSION fills such a table. An extension asks pg_dump to save the rows that people may change.
	{kind: OfExtension, class: Detail, words: "it lacks the rows of tables that belong to extensions: %s"},
	{kind: Empty, class: Internal},
	{kind: MayBeEmpty, class: Internal},
	{kind: LossAccepted, class: Internal},

	{kind: LeftOut, class: Gap, words: "left out: %s", fix: "Create what is missing by hand."},
	{kind: Unfilled, class: Gap, words: "these materialized views are empty until you refresh them: %s", fix: "Refresh them."},
	{kind: Skipped, class: Gap, words: "skipped: %s", fix: "Run those statements by hand, if you still need them."},
	{kind: Unlinked, class: Gap, words: "the files are back, but these links to them are not: %s",
		fix: "Move aside what is in the place of each link, and make the link with `sudo ln -sT TARGET LINK`."},
	{kind: NoUser, class: Gap, words: "the host lacks these users, so their files belong to nobody or to somebody else: %s",
		fix: "Create those users, and give them their files with chown."},
	{kind: Renumbered, class: Gap, words: "these users have other numbers now, so their files belong to nobody or to somebody else: %s",
		fix: "Give them their files with `sudo chown -R --from=OLD_NUMBER USER: FOLDER`."},
	{kind: Reader, class: Concern, words: "these accounts can read it too, because their rights cover many databases: %s"},
	{kind: Tablespace, class: Concern, words: "all data is in the default tablespace, because the server doesn't have all of these: %s"},
	{kind: Moved, class: Concern, words: "these tables had a DATA DIRECTORY, and are in the server's own directory now: %s"},
	{kind: Guessed, class: Concern, words: "these folders have got the mode 700, because the backup doesn't have their own: %s",
		fix: "Check their owners and modes."},
	{kind: TarWarning, class: Concern, words: "tar has warned: %s"},
	// These kinds come with a failure, or have sentences of their own.
	{kind: Broken, class: Internal},
	{kind: Damaged, class: Internal},
	{kind: Outside, class: Internal},
	{kind: Referrer, class: Internal},
	{kind: Aside, class: Internal},
	{kind: AppArmor, class: Internal},
	{kind: Created, class: Internal},
}

// meaning returns the kind's row of the table meanings, and its position there. A kind without a row has the position -1.
// It counts as a gap, because nobody declared it harmless.
func (k NoteKind) meaning() (meaning, int) {
	for i, row := range meanings {
		if row.kind == k {
			return row, i
		}
	}
	return meaning{kind: k, class: Gap, words: "it has a note that this version of alsbot doesn't know: %s"}, -1
}

// Class says what a note of this kind means for the result.
func (k NoteKind) Class() Class {
	row, _ := k.meaning()
	return row.class
}

// IsExposure reports whether a note of this kind says that a backup is kept in an unsafe location. That is a problem, although the backup
// is complete.
func (k NoteKind) IsExposure() bool { return k == SameDisk || k == Readable || k == InMemory }
