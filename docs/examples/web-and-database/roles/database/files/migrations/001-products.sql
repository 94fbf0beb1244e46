CREATE TABLE products (id serial PRIMARY KEY, name text NOT NULL, price integer);
INSERT INTO products (name, price) VALUES ('Teapot', 5);
