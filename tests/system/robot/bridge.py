"""Passes requests from --exec or --lines to the arm in arm.rs. It never stops the arm on its own."""

import json
import os
import socket
import sys
import threading


def send(request):
    host, port = sys.argv[1].split(":")
    connection = socket.create_connection((host, int(port)))
    connection.sendall(f"POST / HTTP/1.1\r\n\r\n{json.dumps(request)}".encode())
    return connection


def answer(connection, job):
    if connection.recv(100):
        os.write(1, (json.dumps({"job": job, "done": True}) + "\n").encode())


if len(sys.argv) > 2:
    sys.exit(not send({"do": sys.argv[2], "ms": int(os.environ["DEVICE_MS"])}).recv(100))
for request in map(json.loads, sys.stdin):
    if "do" in request:
        threading.Thread(target=answer, args=(send(request), request["job"]), daemon=True).start()
