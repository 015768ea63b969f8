# An authority for other hosts vouches for none of these.
key id_rsa rsa
host 2 id_ed25519
host 4 id_ed25519
me touch ~/.ssh/known_hosts
echo "@cert-authority *.other.test $(cat ~/.ssh/id_rsa.pub)" >~/.ssh/known_hosts
init 'deploy@127.0.0.[2:4]'
has said '^  alsbot trust servers'

# A changed or a revoked key stops everything.
for line in "127.0.0.4 $(cat ~/.ssh/id_ed25519.pub)" "@revoked * $(cat /run/hostkey4.pub)"; do
	echo "$line" >~/.ssh/known_hosts
	exits 1 trust servers --yes
	has said 'has changed|is revoked'
	lacks ~/.ssh/known_hosts 127.0.0.2
done

# A host that is switched off doesn't stop the others.
: >~/.ssh/known_hosts
exits 1 trust servers
has said 'trust servers --yes'
lacks ~/.ssh/known_hosts .
exits 1 trust servers --yes --json
has said '"address":"127.0.0.4:22"'
: >~/.ssh/known_hosts
exits 1 trust servers --yes
has said 'Added to .*: 2 keys'
has said 'ip-127-0-0-3 .*connection refused'
exits 1 trust servers --yes
lacks said 'unknown|Every key'
host 3 id_ed25519
exits 0 trust servers --yes
gets_in 3

# The advice for a plain host has nothing of ALS.
: >/run/authorized2
sed -i 's/address: 127.0.0.3/address: missing.test/' config.yaml
exits 1 check --connect
has said 'authorized_keys'
has said 'no address for missing.test; correct the name'
lacks said 'Ubuntu 12|Ed25519|addresses'
