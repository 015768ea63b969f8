package hostbackup

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file reads the path of --file, and compares it with the paths of backups and sources.

// wantedPath returns the path of a request's --file.
func wantedPath(r model.Request) string { return path.Clean(r.Flag(flagFile)) }

// checkFile refuses a path that names no single file or folder, and the flags that make no sense beside it.
func checkFile(r model.Request) error {
	typed := r.Flag(flagFile)
	whole := model.Advise("Type the whole path, such as /srv/uploads/3.jpg.").NeedingOtherWords()
	switch {
	case strings.HasPrefix(typed, "-"):
		return model.Refuse(whole, "--file can't begin with a dash: %s", source.Quoted(typed))
	case !path.IsAbs(typed):
		return model.Refuse(whole, "--file must begin with a slash: %s", source.Quoted(typed))
	case slices.Contains(strings.Split(typed, "/"), ".."):
		return model.Refuse(whole, `--file can't contain "..": %s`, source.Quoted(typed))
	case strings.Contains(typed, "*"):
		return model.Refuse(model.Advise("Name one file, or the folder that has the files.").NeedingOtherWords(),
			"--file takes no wildcards: %s", source.Quoted(typed))
	case wantedPath(r) == "/":
		return model.Refuse(model.Advise("For all files of a backup, leave --file out.").NeedingOtherWords(), "--file takes one file or folder")
	}

	for _, flag := range []string{flagBeside, flagPartial, flagUndo, flagServer} {
		if r.Has(flag) {
			return model.Refuse(model.Advise("Leave --%s out. Files always go into a new directory.", flag).NeedingOtherWords(),
				"--%s is for a database, and --file is for files", flag)
		}
	}

	return nil
}

// savedPaths returns the paths of a backup's source that existed on its night, in the archive's order.
func savedPaths(a backups.Archive) []string {
	if a.Source == nil {
		return nil
	}
	absent, _ := a.Notes.Of(source.NoPath)
	return slices.DeleteFunc(slices.Clone(a.Source.Paths), func(one string) bool { return slices.Contains(absent.Subjects, one) })
}

// nearest returns the longest of some paths that a file is within, or "".
func nearest(paths []string, file string) (found string) {
	for _, one := range paths {
		if source.IsWithin(file, one) && len(one) > len(found) {
			found = one
		}
	}
	return found
}

// lookalikes has the characters that the parser replaces, by what it makes of them.
var lookalikes = map[rune]string{
	' ': " \u00a0\u2002\u2003\u2007\u2009\u202f\u3000", '"': model.DoubleQuotes, '\'': model.SingleQuotes, 'ˋ': "ˋ`",
}

// anyQuotes stands in a pattern of locate.pl for quotation marks. The parser takes those for its own, unless others enclose them.
const anyQuotes = "~"

// spellings returns a pattern of Perl for all names that people would type alike. A Mac writes ä as two characters, and puts a
// narrow blank into the name of a screenshot.
func spellings(name string) string {
	var pattern strings.Builder
	for _, r := range norm.NFC.String(name) {
		pattern.WriteString(anyQuotes)
		forms := prose.Unique(append(strings.Split(lookalikes[r], ""), string(r), norm.NFD.String(string(r))))
		for i, form := range forms {
			forms[i] = escapeBytes(form)
		}
		if len(forms) == 1 {
			pattern.WriteString(forms[0])
		} else {
			pattern.WriteString("(?:" + strings.Join(forms, "|") + ")")
		}
	}

	pattern.WriteString(anyQuotes)
	if !norm.NFC.IsNormalString(name) {
		pattern.WriteString("|" + escapeBytes(name))
	}
	return pattern.String()
}

// escapeBytes writes each byte of a text in hex, apart from ASCII's letters and digits.
func escapeBytes(text string) string {
	var out strings.Builder
	for _, b := range []byte(text) {
		if 'a' <= b && b <= 'z' || 'A' <= b && b <= 'Z' || '0' <= b && b <= '9' {
			out.WriteByte(b)
		} else {
			fmt.Fprintf(&out, `\x%02x`, b)
		}
	}
	return out.String()
}

// excludedBy returns the pattern with which a host's sources leave a path out today, or "".
func excludedBy(c model.Cluster, host, file string) string {
	found := ""
	for _, s := range sourcesOn(c, host) {
		if s.Kind != source.Compose && nearest(s.Scope().Paths, file) == "" {
			continue
		}
		if pattern := s.ExcludedBy(file); pattern != "" {
			found = pattern
		} else if s.Kind == source.Paths {
			return ""
		}
	}

	return found
}
