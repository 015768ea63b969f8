package store

import (
	"errors"
	"fmt"
)

// These are the errors with which a whole store can fail. The errors that wrap them are sentences for people, and say what to do next.
var (
	// ErrHeld means that another process has the database open.
	ErrHeld = errors.New("already in use")
	// ErrDamaged means that the file isn't an intact database. The store left the file unchanged.
	ErrDamaged = errors.New("the file is damaged")
	// ErrMoved means that the records were copied to another store, which must
	// be the only one in use.
	ErrMoved = errors.New("the store has moved")
	// ErrReplaced means that the open file was removed, or another one has its name.
	// The store accepts no writes meanwhile.
	ErrReplaced = errors.New("the store is not the one that was opened")
	// ErrNewer means that a newer program wrote the file.
	ErrNewer = errors.New("the file is from a newer program")
	// ErrFull means that the disk is full. The store wrote nothing of the
	// transaction.
	ErrFull = errors.New("the disk is full")
	// ErrBroken means that a write failed and the state on disk is unknown.
	// The store accepts no more writes until it is opened again.
	ErrBroken = errors.New("writing to the store has failed")
	// ErrUnavailable means that the store is remote and can't be reached. The error's text says whether the outcome is unknown. A
	// write that was refused never takes effect later.
	ErrUnavailable = errors.New("the store can't be reached")
	// ErrLost means that another process may have taken over the store. This process must end.
	ErrLost = errors.New("this process no longer holds the store")
	// ErrTooLong means that a value exceeds the limit of a transaction. The
	// store wrote nothing of the transaction, and a retry can't succeed.
	ErrTooLong = errors.New("the value is too long")
	// ErrClosed means that the store was closed.
	ErrClosed = errors.New("the store is closed")
)

// PanicError is the error of an Update whose fn panicked.
type PanicError struct {
	Value any
	Stack []byte // Stack is for the log.
}

func (e *PanicError) Error() string {
	return fmt.Sprintf("panic in an update of the store: %v", e.Value)
}
