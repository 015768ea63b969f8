package model

// LastingError is an error that won't pass by itself, so people aren't advised to try again.
type LastingError struct {
	// Fix says in sentences what is wrong, and who has to do what.
	Fix string
	Err error
}

func (e *LastingError) Error() string { return e.Fix + " (" + e.Err.Error() + ")" }
func (e *LastingError) Unwrap() error { return e.Err }
