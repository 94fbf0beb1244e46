"""The application: lists the products. libpq reads PGHOST, PGUSER and PGPASSWORD."""

import signal
import socket
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with closing(psycopg2.connect(dbname="shop", connect_timeout=5)) as connection:
            cursor = connection.cursor()
            cursor.execute("SELECT name FROM products ORDER BY id")
            page = "".join(f"{name}\n" for (name,) in cursor)

        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.end_headers()
        self.wfile.write(page.encode())


with ThreadingHTTPServer(None, Handler, bind_and_activate=False) as server:
    # systemd passes shop.socket as descriptor 3. After SIGTERM, the open requests are finished.
    server.socket = socket.socket(fileno=3)
    server.daemon_threads = False
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever()
