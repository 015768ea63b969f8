# A reboot ends whatever runs on the node, so the step only orders one: the node
# restarts a minute later, and the verification waits for it.
name: dea reboot
summary: move the applications off a DEA and reboot it
effect: restart
params: [{name: NODE, kind: ip}]
checks:
  - {name: is it a DEA, on: "{NODE}", run: [kato, process, ready, dea_ng], expect: {match: "^READY$"}, why: the node must run a DEA, mend: "find one with `nodes`"}
steps:
  - {name: stop the DEA, on: "{NODE}", run: [kato, stop, dea], limit: 15m}
  - {name: order the reboot, on: "{NODE}", run: [sudo, -n, sh, -c, "cat /proc/sys/kernel/random/boot_id >/var/tmp/before-reboot; shutdown -r +1 >/dev/null 2>&1 &"]}
verify:
  - {name: has it restarted, on: "{NODE}", run: [sh, -c, 'test "$(cat /proc/sys/kernel/random/boot_id)" != "$(cat /var/tmp/before-reboot)" && kato process ready dea_ng'], expect: {match: "^READY$"}, patience: 15m}
