# Dumps and restores a PostgreSQL database that runs outside ALS. `export cluster` doesn't include
# such a database. See docs/reference/procedures.md.
#
# In this example, the database server is db1. The commands run on the node with the role
# filesystem, which has the network storage (NAS) mounted.
#
# That node needs PostgreSQL's client programs. It also needs the password of the database user
# alsbot, who owns the database. Put this line into ~/.pgpass of the user that runs kato, and
# give the file mode 0600:
#
#     db1:5432:customers:alsbot:PASSWORD
- name: customers dump
  summary: dump the external customers database
  effect: change
  checks:
    - &up
      name: is the database up
      on: role:filesystem
      run: [pg_isready, -h, db1]
      why: the database must accept connections
      mend: start PostgreSQL on db1
    - &login
      name: can alsbot log in
      on: role:filesystem
      run: [psql, -X, -w, -h, db1, -U, alsbot, -At, -c, select 1, customers]
      why: the user alsbot must be able to log in to the database customers
      mend: check that the database exists, and that ~/.pgpass on that node has the password and mode 0600
  steps:
    # umask 077 keeps the dump private. If pg_dump fails, the step removes the incomplete file.
    - name: write the dump
      on: role:filesystem
      run:
        - sh
        - -c
        - umask 077; file=$1; shift; pg_dump -Fc -f "$file" "$@" || { rm -f "$file"; exit 1; }
        - pg_dump
        - &dump "/mnt/nas/customers-{RUN}.dump"
        - -w
        - --host=db1
        - --username=alsbot
        - customers
      limit: 2h
      produces: *dump
  verify:
    - {name: list the dump, on: role:filesystem, run: [pg_restore, -l, *dump], expect: {match: TABLE DATA}}
    # `pg_restore -l` reads only the beginning of the file, so a second command reads all of it.
    - {name: read the whole dump, on: role:filesystem, run: [pg_restore, -f, /dev/null, *dump], limit: 2h}

# If the dump on the NAS is missing or damaged, alsbot sends its own copy to the node. This needs
# backup.fetch in the config. Tables that aren't in the dump stay, but lose their foreign keys,
# because those would keep the other tables from being replaced. All happens in one transaction.
- name: customers restore
  summary: replace the tables of the external customers database with those of a dump
  effect: destroy
  params: [{name: DUMP, kind: backup, files: customers-*.dump}]
  checks: [*up, *login]
  steps:
    - {name: read the whole dump, on: role:filesystem, run: [pg_restore, -f, /dev/null, "{DUMP}"], limit: 2h}
    - name: restore the dump
      on: role:filesystem
      run:
        - bash
        - -c
        - set -o pipefail; (echo "$1"; pg_restore --clean --if-exists -f - "$2" && echo "commit;") | (shift 2; psql "$@")
        - restore
        - >-
          begin; select format('alter table %s drop constraint %I', conrelid::regclass, conname)
          from pg_constraint where contype = 'f' and conparentid = 0 \gexec
        - "{DUMP}"
        - -Xqw
        - --set=ON_ERROR_STOP=1
        - --host=db1
        - --username=alsbot
        - customers
      limit: 4h
  verify:
    - name: count the customers
      on: role:filesystem
      run: [psql, -X, -w, -h, db1, -U, alsbot, -At, -c, select count(*) from customers, customers]
      expect: {match: "^[1-9]"}
