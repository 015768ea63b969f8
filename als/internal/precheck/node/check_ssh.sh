command -v ssh >/dev/null || { echo 'why=there is no ssh'; exit 0; }
bad= down=
for ip; do
  said=$(ssh -n -o BatchMode=yes -o ConnectTimeout=10 -- "$ip" true 2>&1 >/dev/null) && continue
  bad="$bad $ip"
  case $said in *'connect to host'* | *'timed out'*) down="$down $ip" ;; esac
done
echo "bad=$bad"
echo "down=$down"
