package view

// Preformatted is private, and has a test of its own.
var Preformatted = preformatted
