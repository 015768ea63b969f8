# Reboots one DEA, which is an ALS node that runs applications. See docs/reference/procedures.md.
# The node needs sudo without a password.
#
# Because of `roll: true`, the procedure starts only if the other nodes are healthy. It succeeds
# when the node has rebooted and its roles are running again.
name: dea reboot
summary: move the applications off a DEA and reboot it
effect: restart
roll: true
params: [{name: NODE, kind: ip}]
checks:
  - {name: is it a DEA, on: "{NODE}", run: [kato, process, ready, dea_ng], expect: {match: "^READY$"}, why: the node must run a DEA, mend: "find one with `nodes`"}
steps:
  - {name: stop the DEA, on: "{NODE}", run: [kato, stop, dea], limit: 15m}
  - {name: reboot, on: "{NODE}", run: [sudo, -n, shutdown, -r, now], reboots: true}
verify:
  - {name: has it restarted, on: "{NODE}", run: [kato, process, ready, dea_ng], expect: {match: "^READY$"}, patience: 5m}
