package store

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"alsbot/internal/text/shell"
)

var errOtherProgram = fmt.Errorf("%w by another program: stop that program first", ErrHeld)

// A file that nobody has checked is read by a child process: bbolt maps the file and trusts it. On a damaged one it
// hangs, panics on goroutines of its own, or touches memory that isn't there. recover catches none of that.
const (
	childFlag   = "--alsbot-read-store" // The flag is followed by a bucket and the path.
	saysReading = "reading\n"           // This line distinguishes a child that died from a program that doesn't know the flag.
	everything  = "*"                   // Given as the bucket, this checks the whole file, which takes about a second per GiB.
	sparingly   = "*sparingly"          // This checks only the records, and needs little memory: see checkRecords.
)

// reading is the child's answer.
type reading struct {
	Schema  int
	Records map[string]json.RawMessage
	Held    bool
	Damage  string
	Unknown string // Unknown says why the check has no result.
}

// CheckMain must be the first call in main, and in TestMain of tests that open damaged files. If this package
// started the process to read a file, CheckMain does that and exits. Otherwise it returns at once.
func CheckMain() {
	if len(os.Args) != 4 || os.Args[1] != childFlag {
		return
	}
	fmt.Print(saysReading)
	toParent = os.Stdout
	limitWork(os.Args[3], os.Args[2])
	debug.SetMaxStack(64 << 20) // pages may refer to each other in a circle
	answer(readFile(os.Args[3], os.Args[2]))
}

// answer ends the child.
func answer(r reading) {
	_ = json.NewEncoder(os.Stdout).Encode(r) // The parent notices a missing answer.
	os.Exit(0)
}

// Schema returns the schema number of the database at path and changes nothing. It returns ErrHeld if a bot has
// the database open. It doesn't check the file as OpenBolt does: a damaged file may have a number.
func Schema(ctx context.Context, path string) (int, error) {
	r, err := readInChild(ctx, path, "")
	if err != nil {
		return 0, fmt.Errorf("reading the schema of the store %s: %w", path, err)
	}
	return r.Schema, nil
}

// Records returns the records of one bucket of the database at path, by key. Like Schema, it changes nothing.
func Records(ctx context.Context, path, bucket string) (map[string]json.RawMessage, error) {
	r, err := readInChild(ctx, path, bucket)
	return r.Records, err
}

// check reads the whole file: a clean close doesn't show what the disk or a copy has done to it later.
// The argument "how" is one of the constants everything and sparingly.
func check(path, how string) error {
	_, err := readInChild(context.Background(), path, how)
	if errors.Is(err, ErrDamaged) {
		return fmt.Errorf("%w. alsbot didn't change it. To restore a snapshot, run\n  %s\nthen start alsbot and run `alsbot reconcile`",
			err, RestoreCommand("SNAPSHOT", path))
	}
	return err
}

func readInChild(ctx context.Context, path, bucket string) (r reading, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return r, err
	}
	if !info.Mode().IsRegular() {
		return r, errors.New("it is not a regular file")
	}

	f, err := os.Open(path) // a file that can't be opened isn't damaged
	if err != nil {
		return r, err
	}

	self, err := os.Executable()
	if err = errors.Join(err, f.Close()); err != nil {
		return r, err
	}

	watched, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	out := newProgress(path, info.Size(), stop)
	var complaint bytes.Buffer
	cmd := exec.CommandContext(watched, self, childFlag, bucket, path)
	cmd.Env = append(os.Environ(), "GOTRACEBACK=none")
	cmd.Stdout, cmd.Stderr = out, &complaint
	err = cmd.Run()
	out.stalled.Stop()
	said, understood := bytes.CutPrefix(out.text.Bytes(), []byte(saysReading))

	switch {
	case watched.Err() != nil:
		return r, context.Cause(watched)
	case !understood: // This happens at a reload, if the program's file was replaced by another version.
		r = readFile(path, bucket)
	case json.Unmarshal(said, &r) != nil:
		r = causeOfDeath(cmd.ProcessState, cmp.Or(err, io.ErrUnexpectedEOF), complaint.String(), info.Size())
	}

	if r.Unknown != "" {
		return r, errors.New(r.Unknown + ". That says nothing about its records, so keep the file")
	}
	if r.Held {
		return r, errOtherProgram
	}
	if r.Damage != "" {
		return r, fmt.Errorf("%w (%s)", ErrDamaged, strings.TrimPrefix(r.Damage, "panic: "))
	}

	return r, nil
}

// causeOfDeath judges a child that has left no answer. If it has crashed, that is the first line of its complaint, without Go's words for it.
func causeOfDeath(child *os.ProcessState, err error, complaint string, size int64) reading {
	line, _, _ := strings.Cut(complaint, "\n")
	switch used := child.UserTime() + child.SystemTime(); {
	case line == "" && used >= workLimit(size)/2: // On a busy machine, the kernel's limit comes before the reported time has reached it.
		return reading{Damage: goesRound}
	case line == "":
		return reading{Unknown: fmt.Sprintf("its check was ended from outside, as for lack of memory (%v)", err)}
	case strings.Contains(line, "unexpected fault address"):
		return reading{Damage: "it refers to data beyond its end"}
	}
	return reading{Damage: strings.TrimPrefix(line, "fatal error: ")}
}

// readFile opens the file read-only.
func readFile(path, bucket string) (r reading) {
	defer func() { // Recover from a fault, in case this doesn't run in a child process.
		if v := recover(); v != nil {
			r.Damage = fmt.Sprint(v)
		}
	}()

	info, err := os.Stat(path)          //nolint:gosec // the operator's own path
	if err != nil || info.Size() == 0 { // bbolt would create a new database in an empty file.
		return reading{Damage: cmp.Or(err, errors.New("it is empty")).Error()}
	}

	opts := bolt.Options{ReadOnly: true, Timeout: lockWait / 10}
	whole := bucket == everything || bucket == sparingly
	if whole {
		// bbolt finds keys and values by 32-bit offsets and lengths. With that
		// much address space behind the file, a reference out of the file faults
		// here. Without it, the reference may reach other memory and look sound.
		const reach = 8 << 30
		opts.PreLoadFreelist = true
		opts.Timeout = lockWait
		opts.InitialMmapSize = int(info.Size()) + reach
		if err := readAhead(path); err != nil {
			return reading{Unknown: "the disk can't read it (" + err.Error() + ")"}
		}
		if bucket == everything {
			opts.MmapFlags = readWhole
		}
	}

	db, err := bolt.Open(path, 0o600, &opts)
	if errors.Is(err, syscall.ENOMEM) || errors.Is(err, syscall.ENOLCK) || errors.Is(err, syscall.EIO) {
		return reading{Unknown: "the system can't open it (" + err.Error() + ")"}
	} else if err != nil {
		return reading{Held: errors.Is(err, bolterrors.ErrTimeout), Damage: err.Error()}
	}

	err = db.View(func(tx *bolt.Tx) (err error) {
		switch bucket {
		case sparingly:
			return cmp.Or(checkRecords(tx), checkSize(tx, info.Size()))
		case everything:
			return checkPages(tx, info.Size())
		}

		b := tx.Bucket([]byte(bucket))
		r.Schema, err = schema(tx)
		if err != nil || b == nil {
			return err
		}

		r.Records = map[string]json.RawMessage{}
		return b.ForEach(func(k, v []byte) error {
			r.Records[string(k)] = copied(v)
			return nil
		})
	})
	if err = errors.Join(err, db.Close()); err != nil {
		r.Damage = err.Error()
	}

	return r
}

// checkPages lets bbolt check its structure, and reads every key and value.
func checkPages(tx *bolt.Tx, size int64) (first error) {
	for err := range tx.Check() { // The channel has to be read to its end.
		first = cmp.Or(first, err)
	}

	if first != nil {
		return first
	}
	if err := checkSize(tx, size); err != nil {
		return err
	}

	return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
		return readAll(name, b, func(_, _ []byte) error { return nil })
	})
}

// checkSize requires the file to have its free pages too, because bbolt will need them.
func checkSize(tx *bolt.Tx, size int64) error {
	if size < tx.Size() {
		return fmt.Errorf("it has %d bytes and should have %d", size, tx.Size())
	}
	return nil
}

// readAll reads every value of a bucket, and then passes it to also. bbolt's check reads only the beginnings of keys.
func readAll(name []byte, b *bolt.Bucket, also func(k, v []byte) error) error {
	if b == nil {
		return fmt.Errorf("key %q isn't a bucket", name)
	}

	return b.ForEach(func(k, v []byte) error {
		switch {
		case len(k) > maxKey:
			return fmt.Errorf("a key of %d bytes in bucket %q", len(k), name)
		case v == nil: // alsbot nests no buckets
			return fmt.Errorf("key %q in bucket %q isn't a value", k, name)
		case len(v) > MaxValue:
			return fmt.Errorf("a value of %d bytes at key %q in bucket %q", len(v), k, name)
		}
		_ = crc32.ChecksumIEEE(v)
		return also(k, v)
	})
}

// RestoreCommand returns the shell line that replaces the database at path
// with a snapshot while no process has it open. The line keeps the present
// file beside it, under another name. It moves nothing until the copy is
// complete and belongs to the present file's owner, which is the bot: the line
// may be run by root. Where the file is gone, the owner is that of what it left.
func RestoreCommand(snapshot, path string) string {
	file := shell.Quote(path)
	fresh := shell.Quote(path + ".restored")
	old := shell.Quote(path + ".old-")
	owned := file // The restored file gets the owner of this path.
	aside := fmt.Sprintf("mv %s %s$(date +%%s) && ", file, old)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		candidates := append(companions(path), filepath.Dir(path))
		owned = shell.Quote(candidates[0])
		aside = ""
	}

	return fmt.Sprintf("cp %s %s && chown --reference=%s %s && %smv %s %s",
		shell.Quote(snapshot), fresh, owned, fresh, aside, fresh, file)
}
