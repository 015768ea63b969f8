#: name alsbot-ssh
command -v ssh >/dev/null || { echo 'why=there is no ssh'; exit 0; }
try() {
  said=$(ssh -n -o BatchMode=yes -o ConnectTimeout=10 -- "$1" true 2>&1 >/dev/null) && { echo "<good $1>"; return; }
  case $said in
    *'connect to host'* | *'timed out'*) echo "<down $1>" ;;
    *) echo "<bad $1>" ;;
  esac
}
# 64 nodes are tried at once. Each answer is one short write, so answers don't mix.
answers=$(
  n=0
  for ip; do
    try "$ip" &
    n=$((n + 1))
    [ $((n % 64)) -ne 0 ] || wait
  done
  wait
)
bad= down=
for ip; do
  case $answers in
    *"<down $ip>"*) bad="$bad $ip" down="$down $ip" ;;
    *"<bad $ip>"*) bad="$bad $ip" ;;
    *"<good $ip>"*) ;;
    *) echo "why=the try of $ip ended without an answer"; exit 1 ;;
  esac
done
echo "bad=$bad"
echo "down=$down"
