package kato

import "alsbot/internal/text/printed"

// alsbot itself calls none of these functions.

// Lines returns the lines of an output as a terminal would show them.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Lines(out []byte) []string { return printed.Lines(out) }

// Printable returns s on one line, cut to about n characters.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Printable(s string, n int) string { return printed.Printable(s, n) }

// Quotation is Printable with quotation marks.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Quotation(s string, n int) string { return printed.Quotation(s, n) }

// QuotedName adds quotation marks only if the name has blanks.
//
// Deprecated: It remains for programs that were built on an earlier release.
func QuotedName(s string, n int) string { return printed.QuotedName(s, n) }

// QuotedNames applies QuotedName to each name.
//
// Deprecated: It remains for programs that were built on an earlier release.
func QuotedNames(names []string) []string { return printed.QuotedNames(names) }

// LastLine quotes the last line of an output, as the end of a sentence.
//
// Deprecated: It remains for programs that were built on an earlier release.
func LastLine(out []byte) string { return printed.LastLine(out) }

// StripANSI drops complete control sequences.
//
// Deprecated: It remains for programs that were built on an earlier release.
func StripANSI(s string) string { return printed.StripANSI(s) }
