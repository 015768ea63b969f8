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
	asked  []string // asked contains the names that were looked up, so that the other variables can get a note.
	notes  []string
}

// lookUp returns a host's value for an Ansible setting that has several names, such as "ansible_port" and "port". The first name that is
// set wins. Names that begin with ansible_ are variables of the inventory, and the others are settings of ansible-config.
// source is the name that was found, as a note to the person shows it.
func (h *ansibleHost) lookUp(names ...string) (value, source string) {
	h.asked = append(h.asked, names...)
	for _, name := range names {
		variable, isSet := h.vars[name]
		isVariable := isSet && strings.HasPrefix(name, "ansible_")
		counts := variable != "" || strings.HasSuffix(name, "_args") // Empty arguments switch off those of ansible.cfg.
		if isVariable && counts {
			return h.vars.expand(variable), name
		}

		if configured := h.config.values[name]; configured != "" {
			return h.vars.expand(configured), "Ansible's setting " + strings.ToLower(strings.TrimPrefix(name, "DEFAULT_"))
		}
	}

	return "", ""
}

const needsJinja = "only Ansible can fill in its value, so ssh's config decides"

// optional is like lookUp, for a value that ssh can do without. If only Ansible can work the value out, it adds a note, and returns "".
func (h *ansibleHost) optional(names ...string) string {
	value, source := h.lookUp(names...)
	if isUnknown(value) {
		h.notes = append(h.notes, notTakenOver(source, needsJinja))
		return ""
	}
	return value
}

const errTemplate = leftOutError("a template says where it is, and only Ansible can fill that in")

// toWanted returns how Ansible reaches the host. An error is a clause that says why alsbot can't reach the host in the same manner.
func (h *ansibleHost) toWanted() (w Wanted, err error) {
	if err := h.checkConnection(); err != nil {
		return w, err
	}

	address, _ := h.lookUp("ansible_ssh_host", "ansible_host")
	port, _ := h.lookUp("ansible_ssh_port", "ansible_port", "port")
	// A value is unknown if it contains a template that only Ansible can fill in.
	if isUnknown(address + port) {
		return w, errTemplate
	}

	userInAddress, address, _ := hostform.CutUser(cmp.Or(address, h.name))
	portSuffix := strings.TrimSuffix(":"+port, ":") // Without a port, this is "".
	w.Host, err = hostform.ParseOne("[" + address + "]" + portSuffix)
	w.Name = h.name
	w.User = cmp.Or(h.optional("ansible_ssh_user", "ansible_user", "remote_user"), userInAddress)

	hasInvalidUser := w.User != "" && !hostform.IsUser(w.User)
	hasInvalidUserInAddress := userInAddress != "" && !hostform.IsUserBeforeHost(userInAddress)
	if err != nil || hasInvalidUser || hasInvalidUserInAddress {
		return w, leftOutError("alsbot doesn't accept its address, its port or its user")
	}

	// ssh takes the first value of a setting, so the options are in the order in which Ansible writes them.
	if w.before, err = h.arguments("ssh_args"); err != nil {
		return w, err
	}
	if key := h.optional("ansible_ssh_private_key_file", "ansible_private_key_file", "DEFAULT_PRIVATE_KEY_FILE"); key != "" {
		w.after = []option{settingOption("IdentityFile", key)}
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

// pluginName returns the name of an Ansible plugin without its collection: "ssh" for "ansible.builtin.ssh".
func pluginName(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// checkConnection returns an error if Ansible doesn't reach the host over SSH, or if the host runs Windows.
func (h *ansibleHost) checkConnection() error {
	connection, source := h.lookUp("ansible_connection", "DEFAULT_TRANSPORT")
	switch pluginName(connection) {
	case "", "ssh", "smart":
	case "paramiko", "paramiko_ssh", "libssh":
		h.notes = append(h.notes, notTakenOver(source, "alsbot has read the settings for ssh, and not those for "+pluginName(connection)))
	case unknownValue:
		return errTemplate
	default:
		return leftOutError("Ansible doesn't reach it over SSH")
	}

	if shell, _ := h.lookUp("ansible_shell_type"); pluginName(shell) == "powershell" || pluginName(shell) == "cmd" {
		return leftOutError("its ansible_shell_type is that of Windows")
	}
	return nil
}

// arguments returns the options in one of Ansible's lists of arguments for ssh, such as ssh_common_args. An option whose value is unknown,
// because only Ansible can fill in its template, is left out with a note. If it may decide which machine ssh reaches, that is errTemplate.
func (h *ansibleHost) arguments(name string) (known []option, err error) {
	line, source := h.lookUp("ansible_"+name, name)
	words, err := shlex.Split(line)
	isMalformed := err != nil // The words before the mistake are still used.

	options, rest := cutOptions(words)
	if slices.ContainsFunc(rest, isUnknown) {
		return nil, errTemplate
	}
	if isMalformed || len(rest) > 0 {
		h.notes = append(h.notes, notTakenOver("the end of "+source, "it is no option of ssh, so check its quotation marks"))
	}

	for _, o := range options {
		switch {
		case !isUnknown(o.value):
			known = append(known, o)
		case o.choosesMachine():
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

// unsupportedOfAnsible lists the settings that alsbot's config has no key for. names are the synonyms of one setting, usual are the values
// that need no note, and instead says what alsbot does. Blanks separate the names and the values.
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
	// unrelatedToRoute matches the variables about how Ansible sends its modules, and the facts that Ansible gathered.
	unrelatedToRoute = regexp.MustCompile(`^ansible_ssh_(pipelining|transfer_method|use_tty|verbosity|host_key_.*)$`)
)

// noteUnsupported adds a note for each Ansible setting of the host that alsbot can't use, such as a password. No note shows the value.
// It has to come after all other calls of lookUp, because it also notes the connection variables that nobody looked up.
func (h *ansibleHost) noteUnsupported() {
	for _, entry := range unsupportedOfAnsible {
		value, source := h.lookUp(strings.Fields(entry.names)...)
		isUsual := slices.Contains(strings.Fields(entry.usual), strings.ToLower(value))
		if value != "" && !isUsual {
			h.notes = append(h.notes, notTakenOver(source, entry.instead))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(h.vars)) {
		isAboutRoute := connectionVariable.MatchString(name) && !unrelatedToRoute.MatchString(name)
		if isAboutRoute && !slices.Contains(h.asked, name) {
			h.notes = append(h.notes, notTakenOver(name, "alsbot has no such setting"))
		}
	}
}
