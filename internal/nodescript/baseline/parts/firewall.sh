# shellcheck shell=sh
# Prints "FAMILY TABLE HOOK RULES BANS" for the chains of each table and hook. RULES counts a policy that drops as one rule.
# BANS counts the rules that name a chain or a set of fail2ban or sshguard. The line "failed" says that a program gave no answer.
list_rules() {
  if command -v nft >/dev/null; then
    timeout 10 nft --terse list ruleset || timeout 10 nft list ruleset || echo failed
  elif command -v iptables-save >/dev/null; then
    timeout 10 iptables-save || echo failed
    timeout 10 ip6tables-save
  fi
  # nft doesn't see the tables of the kernel's older interface.
  for family in ip ip6; do
    if read -r _ <"/proc/net/${family}_tables_names"; then timeout 10 "${family}tables-legacy-save" || echo failed; fi
  done
}

echo host:firewall
list_rules 2>/dev/null | awk -f baseline/awk/firewall.awk
