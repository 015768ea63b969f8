# A ProxyCommand that only forwards becomes a bastion. Every other setting of the way gets a note, also that of a bastion.
key id_ed25519
printf '%s\n' 'HostName other.test' 'User other' >~/.ssh/other
cat >~/.ssh/config <<'END'
Host joined
  ProxyCommand exec /usr/bin/ssh -qW[%h]:%p -p2201 -l ops gate 2>/dev/null
Host behind
  ProxyCommand ssh %r@gate -o "Port 2202" -i $HOME/.ssh/gone -W %h:%p
Host netcat
  ProxyCommand ssh -p 2203 gate nc -q0 %h %p
Host nested
  ProxyCommand ssh -o 'ProxyCommand ssh -F ~/.ssh/other -W %%h:%%p x' -W %h:%p -p 2204 gate
Host elsewhere
  ProxyCommand ssh -W 127.0.0.9:22 gate
Host computed
  ProxyCommand ssh -W %h:%p $(pick-gate)
Host gate
  BindAddress 127.0.0.1
Host odd
  KexAlgorithms +diffie-hellman-group1-sha1
  PreferredAuthentications password
  StrictHostKeyChecking no
  AddressFamily inet
  RevokedHostKeys /dev/null
  SetEnv TOKEN=hunter2
Host *
  User deploy
END
init joined behind netcat nested elsewhere computed odd
for bastion in ops@gate:2201 deploy@gate:2202 deploy@gate:2203 other@other.test:22 deploy@gate:2204; do has config.yaml "$bastion"; done
has said 'elsewhere, computed: left out'
has said 'netcat: .*AllowTcpForwarding'
has said 'behind: for the bastion gate, the key /home/4201/.ssh/gone '
has said 'for the bastion gate, BindAddress '
for name in KexAlgorithms PreferredAuthentications StrictHostKeyChecking AddressFamily RevokedHostKeys SetEnv; do has said "odd: $name "; done
lacks said 'hunter2|no key was found'
