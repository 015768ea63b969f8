# Someone has put the new key and certificate into /etc/ssl/new on each router.
name: certificate rotate
summary: replace the routers' TLS certificate
effect: restart
checks:
  - name: does the key fit
    on: role:router
    run: [sh, -c, 'key=$(openssl rsa -noout -modulus -in $1/tls.key) && test "$(openssl x509 -noout -modulus -in $1/tls.crt)" = "$key"', fit, /etc/ssl/new]
    why: the certificate and the key must belong together
    mend: copy both files of the same pair to /etc/ssl/new
  - {name: is it valid for a month, on: role:router, run: [openssl, x509, -checkend, "2592000", -noout, -in, /etc/ssl/new/tls.crt], level: warn, why: it ends within a month, mend: order a new one}
steps:
  - {name: install the pair, on: role:router, run: [sudo, -n, install, -m, "0640", -g, helion, /etc/ssl/new/tls.crt, /etc/ssl/new/tls.key, /etc/ssl/router]}
  - {name: restart the router, on: role:router, run: [kato, restart, router], limit: 10m}
verify:
  - name: compare what it serves
    on: role:router
    run: [sh, -c, 'new=$(openssl x509 -noout -fingerprint -in $1) && test "$(echo | openssl s_client -connect 127.0.0.1:443 2>/dev/null | openssl x509 -noout -fingerprint)" = "$new"', served, /etc/ssl/new/tls.crt]
    patience: 2m
