# alsbot gets in with whichever key ssh gets in with, also at a bastion, and under the login names of a directory.
user ann@corp.test
user 'CORP\ann lee'
key id_rsa rsa
key authority
key signed
me ssh-keygen -q -s ~/.ssh/authority -I test -n deploy ~/.ssh/signed.pub
mv ~/.ssh/signed-cert.pub ~/.ssh/elsewhere
host 2 id_ed25519
host 3 in_agent
host 4 in_manager
host 5 id_ed25519 'MaxAuthTries 1'
host 6 unused "TrustedUserCAKeys $HOME/.ssh/authority.pub"
host 7 id_ed25519
agent ~/agent in_agent
agent ~/manager in_manager
export SSH_AUTH_SOCK=~/agent
cat >~/.ssh/config <<'END'
Host h2.test
  User ann@corp.test
Host h3.test
  IdentityFile ~/.ssh/id_ed25519
Host h4.test
  IdentityAgent ~/manager
Host h5.test
  User "CORP\ann lee"
  IdentityFile ${HOME}/.ssh/id_ed25519
  IdentityFile ~/.ssh/id_rsa
  IdentitiesOnly yes
Host h6.test
  IdentityFile ~/.ssh/signed
  CertificateFile ~/.ssh/elsewhere
Host h7.test
  ProxyJump ann@corp.test@h4.test,h3.test
  IdentityAgent none
Host *
  User deploy
END
ssh_reaches h2.test h3.test h4.test h5.test h6.test h7.test
init 'h[2:7].test'
lacks said "isn't taken over|alsbot trust"
has config.yaml 'host: "ann@corp.test@h4.test:22", identities: .*agent: /home/4201/manager'
gets_in 6
has said 'commands run as CORP\\ann lee,'
