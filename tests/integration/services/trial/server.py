"""server.py PORT ROLE_FILE -- responds to / and to the role in the file with 200, and otherwise with 503."""
import socket
import sys

listener = socket.create_server(("", int(sys.argv[1])), reuse_port=True)
while True:
    try:
        with listener.accept()[0] as client, open(sys.argv[2], "rb") as role:
            client.settimeout(3)
            if words := client.recv(4096).split():
                status = 200 if words[1] in (b"/", b"/" + role.read()) else 503
                client.sendall(b"HTTP/1.0 %d Status\r\nContent-Length: 0\r\n\r\n" % status)
    except OSError:
        pass
