package config

// Monitoring sets the agents that alsbot can install on nodes.
type Monitoring struct {
	NewRelic NewRelic `koanf:"newrelic"`
}

// NewRelic sets how New Relic's agent is installed. The vendor retired the agent, so every part of the handbook's procedure can be
// replaced.
type NewRelic struct {
	LicenseKey Secret   `koanf:"license_key"`
	Package    string   `koanf:"package"`
	Source     string   `koanf:"source"`      // Source is a line for apt's sources, or "" to add none.
	Install    []string `koanf:"install"`     // Install contains commands that run as root. {package} stands for Package.
	ConfigFile string   `koanf:"config_file"` // ConfigFile is the file on the node into which alsbot writes license_key=….
	Start      string   `koanf:"start"`       // Start is a command that runs as root.
	Process    string   `koanf:"process"`     // Process is the name of the agent's process.
}

// The words of a command reach the node one by one, without a shell. Shell
// syntax is refused anyway, because it wouldn't work.
var (
	licenseKeyForm = form(`^[A-Za-z0-9]{40}$`)
	packageForm    = form(`^[a-z0-9][a-z0-9+.:=~-]{0,99}$`)
	processForm    = form(`^[A-Za-z0-9][A-Za-z0-9._-]{0,14}$`)
	runForm        = form(`^[A-Za-z0-9/][A-Za-z0-9_./+@=:,%{}-]*( [A-Za-z0-9_./+@=:,%{}-]+)*$`)
	sourceForm     = form(`^deb [A-Za-z0-9_./+@=:,\[\]-]+( [A-Za-z0-9_./+@=:,\[\]-]+)*$`)
)

// check checks the section at key that says how New Relic's monitoring agent is installed and started on a node.
func (n NewRelic) check(r *report, key string) {
	if n.LicenseKey != "" && !licenseKeyForm().MatchString(n.LicenseKey.Reveal()) {
		r.add(key+".license_key", "should be 40 letters and digits (the value isn't shown)")
	}

	r.match(key+".package", n.Package, packageForm, "isn't a package name, such as newrelic-sysmond")
	if n.Source != "" && !sourceForm().MatchString(n.Source) {
		r.add(key+".source", "%s should be a line of apt's sources, such as deb http://apt.example.com/debian/ stable main",
			shown(n.Source))
	}

	for i, line := range n.Install {
		r.checkCommandLine(at(key+".install", i), line)
	}

	if !isCleanPath(n.ConfigFile) || n.ConfigFile == "/" {
		r.add(key+".config_file", "%s should be a clean absolute path, such as /etc/newrelic/nrsysmond.cfg", shown(n.ConfigFile))
	}

	r.checkCommandLine(key+".start", n.Start)
	r.match(key+".process", n.Process, processForm,
		"isn't a process name as the kernel stores it: use up to 15 letters, digits, dots, - and _")
}

// checkCommandLine checks a command that runs without a shell, and so may contain only plain words.
func (r *report) checkCommandLine(key, line string) {
	r.match(key, line, runForm,
		"should be a command and its arguments with single spaces between them; shell quotes and symbols don't work here")
}
