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

// An unchecked file is read by a child process, because bbolt maps the file and trusts its content. On a damaged file, bbolt hangs,
// panics on its own goroutines, or accesses unmapped memory. recover catches none of these.
const (
	childFlag     = "--alsbot-read-store" // The flag is followed by a bucket and the path.
	childGreeting = "reading\n"           // This line distinguishes a child that died from a program that doesn't know the flag.
	fullCheck     = "*"                   // Given as the bucket, this checks the whole file, which takes about a second per GiB.
	recordsCheck  = "*sparingly"          // Given as the bucket, this checks only the records, and needs little memory.
)

// childResult is the child's answer.
type childResult struct {
	Schema  int
	Records map[string]json.RawMessage
	Held    bool   // Held is true if another process has the file open.
	Damage  string // Damage says what is wrong with the file.
	Unknown string // Unknown says why the check has no result.
}

// CheckMain must be the first call in main, and in TestMain of tests that open damaged files. If this package
// started the process to read a file, CheckMain does that and exits. Otherwise it returns at once.
func CheckMain() {
	if len(os.Args) != 4 || os.Args[1] != childFlag {
		return
	}

	bucket, path := os.Args[2], os.Args[3]
	fmt.Print(childGreeting)
	toParent = os.Stdout

	limitWork(path, bucket)
	debug.SetMaxStack(64 << 20) // The pages of a damaged file may refer to each other in a circle.
	exitWith(readFile(path, bucket))
}

// exitWith prints the result for the parent, and ends the child process.
func exitWith(r childResult) {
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

// check reads the whole file to find damage. A clean close proves nothing, because the disk or a copy may have changed the file later.
// mode is fullCheck or recordsCheck. The error for a damaged file says how to restore a snapshot.
func check(path, mode string) error {
	_, err := readInChild(context.Background(), path, mode)
	if errors.Is(err, ErrDamaged) {
		return fmt.Errorf("%w. alsbot didn't change it. To restore a snapshot, run\n  %s\nthen start alsbot and run `alsbot reconcile`",
			err, RestoreCommand("SNAPSHOT", path))
	}
	return err
}

// readInChild reads or checks the database at path in a child process, because bbolt can crash or hang on a damaged file. bucket is the
// name of the bucket to read, "" for only the schema, or fullCheck or recordsCheck for a check of the file. The error is ErrHeld or
// ErrDamaged, wrapped, or says why there is no result.
func readInChild(ctx context.Context, path, bucket string) (childResult, error) {
	size, err := sizeIfReadable(path) // A file that can't be opened must not be reported as damaged.
	if err != nil {
		return childResult{}, err
	}

	result, err := runChild(ctx, path, bucket, size)
	if err != nil {
		return childResult{}, err
	}

	switch {
	// The child couldn't judge the file, for example because it was killed for lack of memory.
	case result.Unknown != "":
		return result, errors.New(result.Unknown + ". That says nothing about its records, so keep the file")
	// Another process has the file open.
	case result.Held:
		return result, errOtherProgram
	case result.Damage != "":
		return result, fmt.Errorf("%w (%s)", ErrDamaged, strings.TrimPrefix(result.Damage, "panic: "))
	}

	return result, nil
}

// sizeIfReadable returns the size of the file at path. It fails unless the file is a regular file that this process can open.
func sizeIfReadable(path string) (int64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	if !info.Mode().IsRegular() {
		return 0, errors.New("it is not a regular file")
	}

	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	return info.Size(), f.Close()
}

// runChild starts this program again to read the database at path, because a damaged file can crash its reader. bucket names the bucket
// to read, or the kind of check. The file has size bytes. runChild waits for the result, but stops the child and returns an error if ctx
// ends or the disk stalls. A child that dies without an answer gives a result too.
func runChild(ctx context.Context, path, bucket string, size int64) (childResult, error) {
	self, err := os.Executable()
	if err != nil {
		return childResult{}, err
	}

	watched, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	out := newProgress(path, size, stop)
	var stderr bytes.Buffer
	cmd := exec.CommandContext(watched, self, childFlag, bucket, path)
	cmd.Env = append(os.Environ(), "GOTRACEBACK=none")
	cmd.Stdout, cmd.Stderr = out, &stderr

	runErr := cmd.Run()
	out.stalled.Stop()
	if watched.Err() != nil {
		return childResult{}, context.Cause(watched)
	}

	answer, knowsFlag := bytes.CutPrefix(out.text.Bytes(), []byte(childGreeting))
	if !knowsFlag { // This happens at a reload, if the program's file was replaced by another version.
		return readFile(path, bucket), nil
	}

	var result childResult
	if json.Unmarshal(answer, &result) != nil { // The child died before its answer was complete.
		result = causeOfDeath(cmd.ProcessState, cmp.Or(runErr, io.ErrUnexpectedEOF), stderr.String(), size)
	}
	return result, nil
}

// causeOfDeath judges a database file whose checking process (child) ended without an answer. err is how it ended, and size is that of
// the file. A child that crashed or used up its processor time has found damage. If it was killed for another reason, the file's state
// is unknown.
func causeOfDeath(child *os.ProcessState, err error, stderr string, size int64) childResult {
	line, _, _ := strings.Cut(stderr, "\n")
	// On a busy machine, the kernel enforces the limit before the reported time has reached it, so half of the limit counts.
	hitTimeLimit := child.UserTime()+child.SystemTime() >= workLimit(size)/2

	// A crash of Go prints its reason on stderr, so an empty line means that the child was killed.
	switch {
	case line == "" && hitTimeLimit:
		return childResult{Damage: endlessLoop}
	case line == "":
		return childResult{Unknown: fmt.Sprintf("its check was ended from outside, as for lack of memory (%v)", err)}
	case strings.Contains(line, "unexpected fault address"):
		return childResult{Damage: "it refers to data beyond its end"}
	}
	return childResult{Damage: strings.TrimPrefix(line, "fatal error: ")}
}

// readFile opens the database read-only in this process, and checks it or reads from it. bucket is the name of the bucket to read, ""
// for only the schema, or fullCheck or recordsCheck for a check of the file. Each failure is reported in the result: as Damage, as Held
// if another process has the file open, or as Unknown if the system is at fault.
func readFile(path, bucket string) (r childResult) {
	defer func() { // Recover from a fault, in case this doesn't run in a child process.
		if v := recover(); v != nil {
			r.Damage = fmt.Sprint(v)
		}
	}()

	info, err := os.Stat(path) //nolint:gosec // the operator's own path
	if err != nil {
		return childResult{Damage: err.Error()}
	}
	if info.Size() == 0 { // bbolt would create a new database in an empty file.
		return childResult{Damage: "it is empty"}
	}

	if isCheck(bucket) {
		if err := readAhead(path); err != nil {
			return childResult{Unknown: "the disk can't read it (" + err.Error() + ")"}
		}
	}

	db, err := bolt.Open(path, 0o600, readOptions(bucket, info.Size()))
	isSystemError := errors.Is(err, syscall.ENOMEM) || errors.Is(err, syscall.ENOLCK) || errors.Is(err, syscall.EIO)
	if isSystemError {
		return childResult{Unknown: "the system can't open it (" + err.Error() + ")"}
	}
	if err != nil {
		return childResult{Held: errors.Is(err, bolterrors.ErrTimeout), Damage: err.Error()}
	}

	err = db.View(func(tx *bolt.Tx) error {
		switch bucket {
		case recordsCheck:
			if err := checkRecords(tx); err != nil {
				return err
			}
			return checkSize(tx, info.Size())
		case fullCheck:
			return checkPages(tx, info.Size())
		}
		return r.readBucket(tx, bucket)
	})
	if err = errors.Join(err, db.Close()); err != nil {
		r.Damage = err.Error()
	}

	return r
}

// isCheck reports whether the child's argument bucket asks for a check of the whole file, instead of naming a bucket.
func isCheck(bucket string) bool { return bucket == fullCheck || bucket == recordsCheck }

// readOptions returns the options for opening a database of size bytes read-only. bucket is the name of the bucket to read, or fullCheck
// or recordsCheck for a check of the whole file.
func readOptions(bucket string, size int64) *bolt.Options {
	if !isCheck(bucket) {
		return &bolt.Options{ReadOnly: true, Timeout: lockWait / 10}
	}

	// bbolt finds keys and values by 32-bit offsets and lengths. With that much address space behind the file, a reference beyond the
	// file's end faults. Without that space, the reference may reach other memory and seem valid.
	const reach = 8 << 30
	opts := &bolt.Options{ReadOnly: true, Timeout: lockWait, PreLoadFreelist: true, InitialMmapSize: int(size) + reach}
	// A full check reads every page anyway, so all pages are mapped at once.
	if bucket == fullCheck {
		opts.MmapFlags = readWhole
	}
	return opts
}

// readBucket sets r.Schema, and copies the records of a bucket into r.Records. Records stays nil if there is no such bucket.
func (r *childResult) readBucket(tx *bolt.Tx, bucket string) (err error) {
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
}

// checkPages lets bbolt check its structure, and then reads every key and value. size is the length of the file.
func checkPages(tx *bolt.Tx, size int64) error {
	var firstErr error
	for err := range tx.Check() { // The channel has to be read to its end.
		firstErr = cmp.Or(firstErr, err)
	}
	if firstErr != nil {
		return firstErr
	}

	if err := checkSize(tx, size); err != nil {
		return err
	}

	return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
		return readAll(name, b, func(_, _ []byte) error { return nil })
	})
}

// checkSize returns an error if a file of size bytes is cut short. Even free pages must exist, because bbolt will need them.
func checkSize(tx *bolt.Tx, size int64) error {
	if size < tx.Size() {
		return fmt.Errorf("it has %d bytes and should have %d", size, tx.Size())
	}
	return nil
}

// readAll reads every byte of each value in the bucket b, and passes each record to visit. It fails for a record that alsbot can't have
// written. bbolt's own check reads only the beginnings of keys.
func readAll(name []byte, b *bolt.Bucket, visit func(k, v []byte) error) error {
	if b == nil {
		return fmt.Errorf("key %q isn't a bucket", name)
	}

	return b.ForEach(func(k, v []byte) error {
		switch {
		case len(k) > maxKey:
			return fmt.Errorf("a key of %d bytes in bucket %q", len(k), name)
		case v == nil: // alsbot nests no buckets.
			return fmt.Errorf("key %q in bucket %q isn't a value", k, name)
		case len(v) > MaxValue:
			return fmt.Errorf("a value of %d bytes at key %q in bucket %q", len(v), k, name)
		}

		_ = crc32.ChecksumIEEE(v) // This reads each byte, which faults if the value lies beyond the file.
		return visit(k, v)
	})
}

// RestoreCommand returns the shell line that replaces the database at path with a snapshot, while no process has the database open.
// The line keeps the present file under another name. Root may run the line, so it gives the copy to the present file's owner, which is
// the bot. It moves nothing until that copy is complete. If the present file is gone, the copy gets the owner of the files that belong
// beside it, or else of the directory.
func RestoreCommand(snapshot, path string) string {
	file := shell.Quote(path)
	restored := shell.Quote(path + ".restored")
	old := shell.Quote(path + ".old-")

	ownerReference := file // The restored file gets the owner of this path.
	moveAside := fmt.Sprintf("mv %s %s$(date +%%s) && ", file, old)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		candidates := append(companions(path), filepath.Dir(path))
		ownerReference = shell.Quote(candidates[0])
		moveAside = ""
	}

	return fmt.Sprintf("cp %s %s && chown --reference=%s %s && %smv %s %s",
		shell.Quote(snapshot), restored, ownerReference, restored, moveAside, restored, file)
}
