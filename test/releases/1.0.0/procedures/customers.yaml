# The customers' PostgreSQL isn't an ALS service, so `export cluster` leaves it
# out. db1 has the server; the node with the role filesystem has the NAS.
- name: customers dump
  summary: dump the external customers database
  effect: change
  checks:
    - {name: is the database up, on: role:filesystem, run: [pg_isready, -h, db1], why: the database must accept connections, mend: start PostgreSQL on db1}
  steps:
    - {name: write the dump, on: role:filesystem, run: [pg_dump, -h, db1, -U, alsbot, -Fc, -f, "/mnt/nas/customers-{RUN}.dump", customers], limit: 2h, produces: "/mnt/nas/customers-{RUN}.dump"}
  verify:
    - {name: list the dump, on: role:filesystem, run: [pg_restore, -l, "/mnt/nas/customers-{RUN}.dump"], expect: {match: TABLE DATA}}
- name: customers restore
  summary: replace the external customers database with a dump
  effect: destroy
  params: [{name: DUMP, kind: name, help: "the run that wrote the dump"}]
  checks:
    - {name: is the dump there, on: role:filesystem, run: [pg_restore, -l, "/mnt/nas/customers-{DUMP}.dump"], expect: {match: TABLE DATA}, why: the dump must be readable, mend: name another run}
  steps:
    - {name: restore the dump, on: role:filesystem, run: [pg_restore, -h, db1, -U, alsbot, --clean, --if-exists, --single-transaction, -d, customers, "/mnt/nas/customers-{DUMP}.dump"], limit: 4h}
  verify:
    - {name: count the customers, on: role:filesystem, run: [psql, -h, db1, -U, alsbot, -At, -c, select count(*) from customers, customers], expect: {match: "^[1-9]"}}
