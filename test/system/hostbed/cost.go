package hostbed

import "strconv"

// CallsOfSudo returns how often the node's users call sudo during some work.
func (n *Node) CallsOfSudo(work func()) int {
	n.bed.t.Helper()
	// The journal would drop lines if they came too fast.
	n.Run(`echo 'Defaults logfile=/var/log/sudo, loglinelen=0' >/etc/sudoers.d/log; : >/var/log/sudo`)
	work()
	return n.number(`rm /etc/sudoers.d/log; grep -c ' ; COMMAND=' /var/log/sudo || true`)
}

// ProcessorSeconds returns the processor time that all processes of a node with systemd take during some work.
func (n *Node) ProcessorSeconds(work func()) float64 {
	n.bed.t.Helper()
	const microseconds = `sed -n 's/^usage_usec //p' /sys/fs/cgroup/cpu.stat`
	before := n.number(microseconds)
	work()
	return float64(n.number(microseconds)-before) / 1e6
}

// number runs a script that prints one number.
func (n *Node) number(script string) int {
	n.bed.t.Helper()
	number, err := strconv.Atoi(n.Run(script))
	must(n.bed.t, err)
	return number
}
