# ansible.cfg, ANSIBLE_* and the variables of groups count in the same order as for Ansible.
host 2 work 'Port 2202'
host 3 work 'Port 2203'
host 4 work 'Port 2204'
host 5 work 'Port 2205'
mkdir conf
printf '%s\n' 'Host alias' 'HostName 127.0.0.5' 'ProxyJump gate' 'Host gate' 'HostName h2.test' 'Port 2202' 'User deploy' \
	'IdentityFile ~/.ssh/work' 'Host *' 'StrictHostKeyChecking accept-new' >ssh.cfg
cat >conf/ansible.cfg <<'END'
[defaults]
remote_user = deploy
remote_port = 1
private_key_file = ../../.ssh/work
host_key_checking = false
[ssh_connection]
ssh_args = -F ssh.cfg
[privilege_escalation]
become_method = su
END
cat >hosts.yml <<'END'
plain:
  hosts:
    h2.test:
    alias: {ansible_port: 2205, ansible_ssh_common_args: -p 1}
parent:
  vars: {ansible_port: 1}
  children:
    child: {vars: {ansible_port: 2203}, hosts: {h3.test: {}}}
first: {vars: {ansible_port: 2204, ansible_group_priority: 5}, hosts: {h4.test: {}}}
last: {vars: {ansible_port: 1}, hosts: {h4.test: {}}}
END
export ANSIBLE_CONFIG="$PWD/conf/ansible.cfg" ANSIBLE_REMOTE_PORT=2202
touch ansible.cfg
ansible_reaches hosts.yml all
init_from hosts.yml --export
has said "Ansible's setting become_method "
has said "Ansible's setting host_key_checking "
has said 'ansible.cfg: not read'
has config.yaml '- "deploy@h2.test:2202"'
gets_in 4

# Without Ansible, a note says what may be missing.
mkdir -m 777 other
ln -s /usr/bin/ssh /run/bin/ssh
me env PATH=/run/bin alsbot init --config other/config.yaml --inventory hosts.json >said 2>&1
has said "ansible.cfg and ANSIBLE_.*ansible-config isn't installed"
