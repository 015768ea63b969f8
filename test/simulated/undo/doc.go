// Package undo tests in simulated time what follows a bad update: it is held back, undone and released, and its old packages expire.
package undo
