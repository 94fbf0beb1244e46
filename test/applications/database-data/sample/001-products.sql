CREATE TABLE products (id int PRIMARY KEY);
INSERT INTO products VALUES (1);
