"""Requests the shop's page, and adds a row with the application's login, until SIGTERM. Logs each result."""

import shlex
import signal
import ssl
import threading
import urllib.request
import uuid
from contextlib import closing

import psycopg2


def request_page():
    with urllib.request.urlopen("https://127.0.0.1/", context=ssl._create_unverified_context(), timeout=30) as page:
        return page.readline().decode().strip()


def add_row():
    with open("/etc/shop.env") as file:
        login = dict(word.split("=", 1) for word in shlex.split(file.read(), comments=True))

    name = uuid.uuid4().hex
    address = {"host": login["PGHOST"], "user": login["PGUSER"], "password": login["PGPASSWORD"]}
    with closing(psycopg2.connect(dbname="shop", connect_timeout=5, **address)) as connection, connection:
        connection.cursor().execute("INSERT INTO products (name) VALUES (%s)", [name])
    return name


stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())

with open("/var/log/client.log", "a", buffering=1) as log:
    while not stop.wait(0.1):
        for kind, action in [("page", request_page), ("row", add_row)]:
            try:
                log.write(f"{kind} {action()}\n")
            except Exception as error:
                log.write(f"failed {kind} {error!r}\n")
