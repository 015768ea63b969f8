-- The tables of a shop, for PostgreSQL and MariaDB. data.pl makes their rows.
create table customers (id int primary key, at timestamp, name varchar(200), email varchar(200), password varchar(64));
create table orders (id int primary key, at timestamp, customer int, state varchar(20), total decimal(8, 2), remark text);
create table reviews (id int primary key, at timestamp, customer int, stars int, body text);
create table events (id int primary key, at timestamp, kind varchar(20), details text);
create index customers_email on customers (email);
create index orders_customer on orders (customer);
create index orders_at on orders (at);
create index reviews_customer on reviews (customer);
create index events_at on events (at);
