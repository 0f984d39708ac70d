"""Servers on the loopback interface that work, hang, refuse or answer nonsense, as they are told."""

import json
import random
import socket
import threading
import time
from contextlib import suppress

BEHAVIOURS = ("hang", "refuse", "nonsense")
NONSENSE = random.Random(1).randbytes(2_000) + b"\r\n\r\n"
EMPTY_PROMETHEUS_ANSWER = json.dumps({"status": "success", "data": {"resultType": "vector", "result": []}}).encode()


class Server:
    """Keeps its port while its behaviour changes. `converse` is what it does when it works."""

    def __init__(self, converse=None, behaviour="work"):
        self.converse = converse
        self.connection_count = 0
        self.messages = []
        self.port = 0
        self._listener = None
        self._connections = []
        self.behave(behaviour)

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port}"

    def behave(self, behaviour):
        self.close()
        self.behaviour = behaviour
        self.connection_count = 0
        self._listener = socket.socket()
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._listener.bind(("127.0.0.1", self.port))
        self.port = self._listener.getsockname()[1]
        if behaviour != "refuse":
            self._listener.listen(100)
            threading.Thread(target=self._accept, args=(self._listener,), daemon=True).start()

    def close(self):
        connections, self._connections = self._connections, []
        for open_socket in filter(None, (self._listener, *connections)):
            with suppress(OSError):
                open_socket.shutdown(socket.SHUT_RDWR)
            open_socket.close()
        time.sleep(0.01)  # The port is free when the accepting thread has noticed.

    def _accept(self, listener):
        with suppress(OSError):
            while True:
                connection, _ = listener.accept()
                self.connection_count += 1
                self._connections.append(connection)
                if self.behaviour != "hang":
                    threading.Thread(target=self._answer, args=(connection,), daemon=True).start()

    def _answer(self, connection):
        with suppress(OSError, ValueError), connection, connection.makefile("rwb", buffering=0) as stream:
            if self.behaviour == "nonsense":
                stream.write(NONSENSE)
                stream.read(1)
            else:
                self.converse(self, stream)


def answer_http(body):
    def converse(server, stream):
        length = 0
        while (line := stream.readline()).strip():
            if line.lower().startswith(b"content-length:"):
                length = int(line.partition(b":")[2])
        content = b""
        while len(content) < length and (chunk := stream.read(length - len(content))):
            content += chunk
        server.messages.append(content)
        stream.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body))

    return converse


def answer_smtp(answers=None):
    """`answers` replaces the answer to each line that contains its key."""

    def converse(server, stream):
        stream.write(b"220 ready\r\n")
        while line := stream.readline():
            answer = next((text for key, text in (answers or {}).items() if key in line), None)
            if answer is None and line.upper().startswith(b"DATA"):
                stream.write(b"354 go on\r\n")
                server.messages.append(b"".join(iter(lambda: stream.readline() or b".\r\n", b".\r\n")))
            if line.upper().startswith(b"QUIT"):
                answer = b"221 bye"
            stream.write((answer or b"250 ok") + b"\r\n")

    return converse
