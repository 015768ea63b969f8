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

// requestedPath returns the path of a request's --file.
func requestedPath(r model.Request) string { return path.Clean(r.Flag(flagFile)) }

// checkFile refuses a path that names no single file or folder, and the flags that make no sense beside it.
func checkFile(r model.Request) error {
	typed := r.Flag(flagFile)
	typeWholePath := model.Advise("Type the whole path, such as /srv/uploads/3.jpg.").NeedingOtherWords()
	switch {
	case !path.IsAbs(typed):
		return model.Refuse(offerFind(r, "find the file", typed), "--file needs a whole path: %s", source.Quoted(typed))
	case slices.Contains(strings.Split(typed, "/"), ".."):
		return model.Refuse(typeWholePath, `--file can't contain "..": %s`, source.Quoted(typed))
	case strings.Contains(typed, "*") && searchesAll(r): // With an ID, the star is a character of a name that `backups find` has listed.
		next := model.Advise("Name one file, or the folder that has the files.").And(offerFind(r, "list the files that match", typed))
		return model.Refuse(next, "--file takes no wildcards: %s", source.Quoted(typed))
	case requestedPath(r) == "/":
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

// savedPaths returns the paths of a backup's source that existed when the backup was taken, in the archive's order.
func savedPaths(a backups.Archive) (saved []string) {
	if a.Source == nil {
		return nil
	}

	absent, _ := a.Notes.Of(source.NoPath)
	for _, configured := range a.Source.Paths {
		if !slices.Contains(absent.Subjects, configured) {
			saved = append(saved, configured)
		}
	}
	return saved
}

// nearestEnclosing returns the longest of some paths that equals a file's path or is above it. It returns "" if there is none.
func nearestEnclosing(paths []string, file string) (longest string) {
	for _, candidate := range paths {
		if source.IsWithin(file, candidate) && len(candidate) > len(longest) {
			longest = candidate
		}
	}
	return longest
}

// lookalikes maps a character to those that alsbot's command parser replaces with it.
var lookalikes = map[rune]string{
	' ': " \u00a0\u2002\u2003\u2007\u2009\u202f\u3000", '"': model.DoubleQuotes, '\'': model.SingleQuotes, 'ˋ': "ˋ`",
}

// anyQuotes stands for optional quotation marks in a pattern of locate.pl. A typed name may have lost its quotation marks, because
// the command parser removes them unless other quotation marks enclose them.
const anyQuotes = "~"

// spellings returns a Perl pattern that matches all file names that people would type like the given name. For example, a Mac writes ä
// as two characters, and puts a narrow blank into the name of a screenshot.
func spellings(name string) string {
	var pattern strings.Builder
	for _, r := range norm.NFC.String(name) {
		pattern.WriteString(anyQuotes)
		pattern.WriteString(anyOf(append(strings.Split(lookalikes[r], ""), string(r), norm.NFD.String(string(r)))))
	}

	pattern.WriteString(anyQuotes)
	if !norm.NFC.IsNormalString(name) {
		pattern.WriteString("|" + escapeBytes(name))
	}
	return pattern.String()
}

// anyOf returns a Perl pattern that matches each of some texts.
func anyOf(texts []string) string {
	texts = prose.Unique(texts)
	for i, text := range texts {
		texts[i] = escapeBytes(text)
	}

	if len(texts) == 1 {
		return texts[0]
	}
	return "(?:" + strings.Join(texts, "|") + ")"
}

// escapeBytes writes each byte of a text as \xNN, apart from ASCII's letters and digits.
func escapeBytes(text string) string {
	var out strings.Builder
	for _, b := range []byte(text) {
		isLetter := ('a' <= b && b <= 'z') || ('A' <= b && b <= 'Z')
		isDigit := '0' <= b && b <= '9'
		if isLetter || isDigit {
			out.WriteByte(b)
		} else {
			fmt.Fprintf(&out, `\x%02x`, b)
		}
	}
	return out.String()
}

// excludedBy returns the `exclude` pattern with which a host's sources leave a path out today. It returns "" if no pattern does,
// or if any source of paths saves that path all the same.
func excludedBy(c model.Cluster, host, file string) string {
	excluding := ""
	for _, s := range sourcesOn(c, host) {
		mayContainFile := s.Kind == source.Compose || nearestEnclosing(s.Scope().Paths, file) != ""
		if !mayContainFile {
			continue
		}

		if pattern := s.ExcludedBy(file); pattern != "" {
			excluding = pattern
		} else if s.Kind == source.Paths {
			return ""
		}
	}

	return excluding
}
