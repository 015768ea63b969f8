package model

// LastingError is an error that won't pass by itself, so nobody is told to try again.
type LastingError struct {
	// Fix says in sentences what is wrong, and who has to do what.
	Fix string
	Err error
}

func (f *LastingError) Error() string { return f.Fix + " (" + f.Err.Error() + ")" }
func (f *LastingError) Unwrap() error { return f.Err }
