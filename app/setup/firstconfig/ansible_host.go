package firstconfig

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/google/shlex"

	"alsbot/internal/text/hostform"
)

// This file turns what Ansible knows about a host into the arguments that Ansible gives ssh.

// ansibleHost is one host of an inventory.
type ansibleHost struct {
	name   string
	vars   variables
	config AnsibleConfig
	asked  []string // asked has the names that were looked up, so that the others can get a note.
	notes  []string
}

// lookUp returns the first of some names that is set, with its value. Names that begin with ansible_ are variables, and the others are
// settings of ansible-config. source is the name as a note shows it.
func (h *ansibleHost) lookUp(names ...string) (value, source string) {
	h.asked = append(h.asked, names...)
	for _, name := range names {
		mayBeEmpty := strings.HasSuffix(name, "_args") // Empty arguments switch off those of ansible.cfg.
		if found, isSet := h.vars[name]; isSet && strings.HasPrefix(name, "ansible_") && (found != "" || mayBeEmpty) {
			return h.vars.filled(found), name
		}
		if found := h.config.values[name]; found != "" {
			return h.vars.filled(found), "Ansible's setting " + strings.ToLower(strings.TrimPrefix(name, "DEFAULT_"))
		}
	}

	return "", ""
}

const needsJinja = "only Ansible can fill in its value, so ssh's config decides"

// optional is like lookUp for a value that ssh can do without. It returns "" for a value that only Ansible knows, and adds a note.
func (h *ansibleHost) optional(names ...string) string {
	value, source := h.lookUp(names...)
	if isUnknown(value) {
		h.notes = append(h.notes, notTakenOver(source, needsJinja))
		return ""
	}
	return value
}

const errTemplate = leftOutError("a template says where it is, and only Ansible can fill that in")

// wanted returns how Ansible reaches the host. The error is a clause that says why alsbot can't do the same.
func (h *ansibleHost) wanted() (w Wanted, err error) {
	if err := h.checkConnection(); err != nil {
		return w, err
	}

	address, _ := h.lookUp("ansible_ssh_host", "ansible_host")
	port, _ := h.lookUp("ansible_ssh_port", "ansible_port", "port")
	if isUnknown(address + port) {
		return w, errTemplate
	}

	inAddress, address, _ := hostform.CutUser(cmp.Or(address, h.name))
	w.Host, err = hostform.ParseOne("[" + address + "]" + strings.TrimSuffix(":"+port, ":"))
	w.Name = h.name
	w.User = cmp.Or(h.optional("ansible_ssh_user", "ansible_user", "remote_user"), inAddress)
	if err != nil || w.User != "" && !hostform.IsUser(w.User) || inAddress != "" && !hostform.IsUserBeforeHost(inAddress) {
		return w, leftOutError("alsbot doesn't accept its address, its port or its user")
	}

	// ssh takes the first value of a setting, so the options are in the order in which Ansible writes them.
	if w.before, err = h.arguments("ssh_args"); err != nil {
		return w, err
	}
	if key := h.optional("ansible_ssh_private_key_file", "ansible_private_key_file", "DEFAULT_PRIVATE_KEY_FILE"); key != "" {
		w.after = []option{setting("IdentityFile", key)}
	}

	for _, name := range []string{"ssh_common_args", "ssh_extra_args"} {
		options, err := h.arguments(name)
		if err != nil {
			return w, err
		}
		w.after = append(w.after, options...)
	}

	h.noteUnsupported()
	return w, nil
}

// plugin returns the name of a plugin without its collection.
func plugin(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

func (h *ansibleHost) checkConnection() error {
	switch connection, source := h.lookUp("ansible_connection", "DEFAULT_TRANSPORT"); plugin(connection) {
	case "", "ssh", "smart":
	case "paramiko", "paramiko_ssh", "libssh":
		h.notes = append(h.notes, notTakenOver(source, "alsbot has read the settings for ssh, and not those for "+plugin(connection)))
	case unknownValue:
		return errTemplate
	default:
		return leftOutError("Ansible doesn't reach it over SSH")
	}

	if shell, _ := h.lookUp("ansible_shell_type"); plugin(shell) == "powershell" || plugin(shell) == "cmd" {
		return leftOutError("its ansible_shell_type is that of Windows")
	}
	return nil
}

// arguments returns the options in one of Ansible's lists of arguments for ssh.
func (h *ansibleHost) arguments(name string) (known []option, err error) {
	line, source := h.lookUp("ansible_"+name, name)
	words, err := shlex.Split(line)
	options, rest := cutOptions(words)
	if slices.ContainsFunc(rest, isUnknown) {
		return nil, errTemplate
	}

	if err != nil || len(rest) > 0 {
		h.notes = append(h.notes, notTakenOver("the end of "+source, "it is no option of ssh, so check its quotation marks"))
	}

	for _, o := range options {
		switch {
		case !isUnknown(o.value):
			known = append(known, o)
		case o.locates():
			return nil, errTemplate
		default:
			h.notes = append(h.notes, notTakenOver(o.name()+" in "+source, needsJinja))
		}
	}

	return known, nil
}

const (
	falseWords = "false no off 0"
	plainSudo  = "alsbot becomes root with plain sudo, which must ask for no password"
	needsKey   = "alsbot can't log in with a password, so the host needs your public key"
)

// unsupportedOfAnsible has the settings that alsbot's config has no key for. With one of the usual values, a setting needs no note.
var unsupportedOfAnsible = []struct{ names, usual, instead string }{
	{"ansible_ssh_password ansible_ssh_pass ansible_password CONNECTION_PASSWORD_FILE", "", needsKey},
	{"DEFAULT_ASK_PASS", falseWords, needsKey},
	{"ansible_become_password ansible_become_pass ansible_sudo_pass ansible_su_pass BECOME_PASSWORD_FILE", "", plainSudo},
	{"DEFAULT_BECOME_ASK_PASS", falseWords, plainSudo},
	{"ansible_become_method DEFAULT_BECOME_METHOD", "sudo ansible.builtin.sudo", plainSudo},
	{"ansible_sudo_user ansible_become_user DEFAULT_BECOME_USER", "root", plainSudo},
	{"ansible_sudo_exe ansible_become_exe DEFAULT_BECOME_EXE", "sudo /usr/bin/sudo", plainSudo},
	{"ansible_sudo_flags ansible_become_flags DEFAULT_BECOME_FLAGS", "", plainSudo},
	{"ansible_ssh_host_key_checking ansible_host_key_checking host_key_checking", "true yes on 1", checksHostKeys},
	{"ansible_ssh_executable ssh_executable", "ssh /usr/bin/ssh", "alsbot has its own SSH client"},
	{"ansible_ssh_pkcs11_provider pkcs11_provider", "", "add the token's key to an SSH agent"},
	{"ansible_ssh_private_key ansible_private_key private_key", "", "save the key in a file, and set identity_file"},
	{"SSH_AGENT", "none", "name the agent's socket in identities.agent"},
	{"ansible_ssh_timeout ansible_timeout timeout", "10", ownTimeouts},
	{"ansible_ssh_retries reconnection_retries", "0", ownTimeouts},
	{"ansible_network_os", "", "alsbot works only on Debian and Ubuntu"},
}

var (
	connectionVariable = regexp.MustCompile(`^ansible_(ssh|paramiko|libssh)_`)
	// unrelatedToRoute matches the variables about how Ansible sends its modules, and the facts that it has gathered.
	unrelatedToRoute = regexp.MustCompile(`^ansible_ssh_(pipelining|transfer_method|use_tty|verbosity|host_key_.*)$`)
)

// noteUnsupported names the settings that aren't taken over, without their values. It has to be the last lookup.
func (h *ansibleHost) noteUnsupported() {
	for _, one := range unsupportedOfAnsible {
		value, source := h.lookUp(strings.Fields(one.names)...)
		if value != "" && !slices.Contains(strings.Fields(one.usual), strings.ToLower(value)) {
			h.notes = append(h.notes, notTakenOver(source, one.instead))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(h.vars)) {
		if connectionVariable.MatchString(name) && !unrelatedToRoute.MatchString(name) && !slices.Contains(h.asked, name) {
			h.notes = append(h.notes, notTakenOver(name, "alsbot has no such setting"))
		}
	}
}
