CREATE TABLE orders (id text PRIMARY KEY, items int NOT NULL DEFAULT 0, fence bigint);
CREATE TABLE plans (id int PRIMARY KEY, port int, fence bigint);
CREATE TABLE reports (made timestamptz, orders int);
