# Replaces the TLS certificate and key on every router of an ALS cluster. See docs/reference/procedures.md.
#
# Before you type `certificate rotate`, put two files on each router:
#   /etc/ssl/new/tls.key   the new key, without a passphrase
#   /etc/ssl/new/tls.crt   the new certificate, followed by its chain
# The files may belong to root. The procedure needs sudo without a password.
#
# On Stackato, replace helion with stackato in the two paths of the first check.
#
# The previous certificate and key stay beside the new files, as FILE.before-RUN. To undo the
# change, copy them to /etc/ssl/new as tls.crt and tls.key, and run the procedure again.
name: certificate rotate
summary: replace the routers' TLS certificate
effect: restart
checks:
  - name: is the present pair there
    on: role:router
    run: [sudo, -n, ls, -L, &crt /etc/ssl/certs/helion.crt, &key /etc/ssl/private/helion.key]
    why: sudo must find the router's present certificate and key
    mend: allow sudo without a password, and set the router's two paths in this procedure
  - name: does the key fit
    on: role:router
    run:
      - sudo
      - -n
      - sh
      - -c
      - |
        of_crt=$(openssl x509 -noout -pubkey -in "$1") || exit
        of_key=$(openssl pkey -pubout -passin pass:none -in "$2") || exit
        [ "$of_crt" = "$of_key" ] || { echo the certificate is for another key; exit 1; }
      - fit
      - &new-crt /etc/ssl/new/tls.crt
      - &new-key /etc/ssl/new/tls.key
    why: the certificate and the key must belong together
    mend: copy both files of the same pair to /etc/ssl/new, the key without a passphrase
  - name: is it valid now
    on: role:router
    run:
      - sudo
      - -n
      - sh
      - -c
      - |
        from=$(openssl x509 -noout -startdate -in "$1") || exit
        [ "$(date -d "${from#*=}" +%s)" -le "$(date +%s)" ] || { echo "it is not valid before ${from#*=}"; exit 1; }
        to=$(openssl x509 -noout -enddate -in "$1") || exit
        openssl x509 -noout -checkend 0 -in "$1" >/dev/null || { echo "it expired on ${to#*=}"; exit 1; }
      - valid
      - *new-crt
    why: browsers would refuse the certificate
    mend: put a valid one into /etc/ssl/new
  - name: is it valid for a month
    on: role:router
    run: [sudo, -n, openssl, x509, -checkend, "2592000", -noout, -in, *new-crt]
    level: warn
    why: it ends within a month
    mend: order a new one
steps:
  # Copying onto an existing file keeps that file's owner and mode, so the router can still read it.
  - name: install the pair
    on: role:router
    run:
      - sudo
      - -n
      - sh
      - -c
      - |
        cp -p "$3" "$3.$5" && cp -p "$4" "$4.$5" || exit
        cp "$1" "$3" && cp "$2" "$4" && exit
        cp "$3.$5" "$3" && cp "$4.$5" "$4" && echo the previous pair is back in place
        exit 1
      - install
      - *new-crt
      - *new-key
      - *crt
      - *key
      - before-{RUN}
  - {name: restart the router, on: role:router, run: [kato, restart, router], limit: 10m}
verify:
  - name: compare what it serves
    on: role:router
    run:
      - sudo
      - -n
      - sh
      - -c
      - |
        new=$(openssl x509 -noout -fingerprint -in "$1") || exit
        served=$(echo | openssl s_client -connect "$2" 2>/dev/null | openssl x509 -noout -fingerprint 2>/dev/null)
        [ -n "$served" ] || { echo "$2 serves no certificate"; exit 1; }
        [ "$served" = "$new" ] || { echo "$2 serves another certificate"; exit 1; }
      - served
      - *new-crt
      - 127.0.0.1:443
    patience: 2m
