# What an inventory says about the way to a host is taken over, or it gets a note. No password is shown.
for n in 2 3 4 5; do host $n id_ed25519; done
host 6 work 'Port 2222'
host 7 work
host 8 id_ed25519
cat >hosts.yml <<'END'
all:
  vars: {ansible_user: deploy}
app:
  hosts:
    h2: {ansible_host: "{{ inventory_hostname }}.test"}
    lan: {ansible_host: "{{ lan_ip }}", lan_ip: "127.0.0.{{number}}", number: 3}
    lookup: {ansible_host: 127.0.0.4, ansible_ssh_private_key_file: "{{ lookup('env', 'HOME') }}/.ssh/id_ed25519"}
    jump: {ansible_host: 127.0.0.5, ansible_ssh_args: -o ProxyJump=deploy@h2.test}
db:
  hosts:
    second: {ansible_host: 127.0.0.3}
inner:
  vars:
    ansible_ssh_private_key_file: ~/.ssh/work
    ansible_ssh_common_args: -o ProxyCommand="ssh -i ~/.ssh/work -p 2222 -W %h:%p -q {{ ansible_user }}@127.0.0.6"
  hosts:
    gate: {ansible_host: 127.0.0.6, ansible_port: 2222}
    behind: {ansible_host: 127.0.0.7}
odd:
  vars: {ansible_password: hunter2}
  hosts:
    win: {ansible_connection: ssh, ansible_shell_type: powershell}
    leak: {ansible_host: "{{ ansible_password }}"}
    h8.test:
      ansible_become_password: hunter2
      ansible_become_method: su
      ansible_paramiko_proxy_command: hunter2
      ansible_ssh_extra_args: -o Compression=hunter2 -E written
END
ansible_reaches hosts.yml 'app:inner'
ssh_reaches deploy@h8.test
init_from hosts.yml
has config.yaml 'name: lan, .*roles: \[app, db\]'
has config.yaml '- "deploy@h2.test:22"'
has config.yaml '- "deploy@127.0.0.6:2222"'
has said 'lookup: ansible_ssh_private_key_file '
has said 'win: left out'
has said 'leak: left out'
for name in ansible_password ansible_become_password ansible_become_method ansible_paramiko_proxy_command 'the option Compression'; do
	has said "h8.test: $name isn't taken over"
done
lacks said hunter2
lacks config.yaml hunter2
[ ! -e written ] || fail "ssh has got the option -E"
gets_in 7
