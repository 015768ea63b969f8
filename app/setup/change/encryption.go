package change

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"filippo.io/age"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/internal/config"
)

// This file writes the choice about the encryption of copies and snapshots.

var (
	backupDefaultsPath = at("defaults", "backup")
	keysUnsavedPath    = at("admin", "keys_unsaved")
)

// setEncryption applies the choice to encrypt the copies or not, and removes the reminder to save the keys once they are saved.
func (e *editor) setEncryption() error {
	if e.KeysSaved {
		e.doc.Delete(keysUnsavedPath)
		e.deleteIfEmpty(at("admin"))
	}

	// Encrypt is a new age key. Without it and without --no-encrypt, the person has made no choice this time.
	if e.Encrypt == "" && !e.NoEncrypt {
		return e.refuseNewUndecided()
	}

	if firstCopyLocation(e.Config) == "" {
		if e.Old == nil || e.NoEncrypt { // The first call asks for the location later.
			return nil
		}
		return errors.New("the config has no copies to encrypt. Add --copies")
	}

	if e.NoEncrypt {
		return e.allowPlain()
	}
	return e.encrypt()
}

// refuseNewUndecided returns an error if the change adds a directory or bucket for copies that has neither a key nor `encrypt: false`.
// alsbot would write nothing there. A location that already lacked this choice passes, and so does the very first config.
func (e *editor) refuseNewUndecided() error {
	if e.Old == nil {
		return nil
	}

	before := e.Old.Undecided()
	for _, undecided := range e.Config.Undecided() {
		isKnown := slices.ContainsFunc(before, func(old config.Undecided) bool {
			return old.Location == undecided.Location && old.IsForSnapshots() == undecided.IsForSnapshots()
		})
		if !isKnown {
			return fmt.Errorf("the config hasn't chosen whether to encrypt what goes to %s. Add --encrypt or --no-encrypt",
				undecided.Location)
		}
	}
	return nil
}

// sectionsWithoutKey returns the paths of the config's sections that name a location for copies or snapshots, but no age key.
// If no cluster has a key, the section of the defaults stands for all clusters, so that later clusters inherit the choice.
func (e *editor) sectionsWithoutKey() (sections []yamledit.Path) {
	anyHasKey := false
	for _, cl := range e.Config.Clusters {
		hasKey := len(cl.Backup.AgeRecipients) > 0
		anyHasKey = anyHasKey || hasKey
		if !hasKey && len(cl.Backup.Fetch) > 0 {
			sections = append(sections, e.pathOf(cl, "backup"))
		}
	}
	if len(sections) > 0 && !anyHasKey {
		sections = []yamledit.Path{backupDefaultsPath}
	}

	if snapshots := e.Config.Store.Snapshots; len(snapshots.To) > 0 && len(snapshots.AgeRecipients) == 0 {
		sections = append(sections, at("store", "snapshots"))
	}
	return sections
}

// setIn sets a key in a section. If the section is missing, it creates the section in YAML's block style.
func (e *editor) setIn(section yamledit.Path, key, value string) {
	if e.doc.Get(section) == nil {
		e.doc.Set(section, "\n"+key+": "+value)
	}
	e.doc.Set(section.To(key), value)
}

// allowPlain applies --no-encrypt: it writes `encrypt: false` into each section of the config that sends copies somewhere without a key.
// It refuses if everything is encrypted, because setup removes no key.
func (e *editor) allowPlain() error {
	sections := e.sectionsWithoutKey()
	if len(sections) == 0 {
		return errors.New("the copies are encrypted, and setup removes no key. " +
			"To stop that, replace age_recipients by `encrypt: false` in the config, and keep age_identity for the earlier copies")
	}
	// Nothing changes if each location has either a key or `encrypt: false` already.
	if len(e.Config.Undecided()) == 0 {
		return nil
	}

	for _, section := range sections {
		e.setIn(section, "encrypt", "false")
	}

	location := firstCopyLocation(e.Config)
	e.Notes = append(e.Notes, "The copies aren't encrypted. Whoever can read "+location+" has your hosts' passwords and keys.")
	return nil
}

// encrypt turns on age encryption for those copies of backups and snapshots of alsbot's database that have no key yet. It prefers the
// service's present private key to the new one in e.Encrypt. The service keeps the private key, so that restores need no person.
func (e *editor) encrypt() error {
	sections := e.sectionsWithoutKey()
	if len(sections) == 0 {
		return nil
	}

	identities, err := age.ParseIdentities(strings.NewReader(cmp.Or(e.present.Identity, e.Encrypt)))
	if err != nil {
		return fmt.Errorf("%s has no age identity. Move it away", firstconfig.OfAge)
	}
	identity, isX25519 := identities[0].(*age.X25519Identity)
	if !isX25519 {
		return fmt.Errorf("%s has a kind of key that setup doesn't know. Go on by hand, as docs/reference/copies.md shows", firstconfig.OfAge)
	}

	for _, section := range sections {
		e.setIn(section, "age_recipients", yamledit.List(identity.Recipient().String()))
		e.doc.Set(section.To("age_identity"), "file:"+firstconfig.OfAge)
		e.doc.Delete(section.To("encrypt"))
	}
	for _, cl := range e.Config.Clusters {
		e.doc.Delete(e.pathOf(cl, "backup", "encrypt"))
	}
	e.Secrets[firstconfig.OfAge] = cmp.Or(e.present.Identity, e.Encrypt+"\n")

	if e.KeysUnsaved {
		e.doc.Set(keysUnsavedPath, "true")
	}
	// Old is nil for the first config, which has no earlier copies.
	if e.Old == nil {
		e.Notes = append(e.Notes, "Copies are encrypted. Without their key, nobody can read them.")
	} else {
		e.Notes = append(e.Notes, "New copies and snapshots are encrypted. Earlier ones stay as they are, until retention removes them.")
	}
	return nil
}
