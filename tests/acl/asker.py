"""Requests with tokens, for the tests of this folder. The nodes' addresses are the program's arguments."""
import http.client
import json
import sys
import uuid

ROOT = "5ec2e75e-0000-4000-8000-000000000000"
NODES = sys.argv[1:]
NAMED = ("key", "session", "service", "node", "agent", "event", "query")
DEADLINE_S = 60


def send(token, method, path, body=None, node=0, headers=()):
    link = http.client.HTTPConnection(NODES[node], timeout=DEADLINE_S)
    link.request(method, path if path.startswith("/") else f"/v1/{path}",
                 json.dumps(body) if isinstance(body, (dict, list)) else body,
                 {**({"X-Consul-Token": token} if token else {}), **dict(headers)})
    return link


def read_until(stream, mark):
    text = ""
    while mark not in text:
        line = stream.readline().decode()
        assert line, f"the stream ended without {mark}: {text}"
        text += line
    return text


def receive(link):
    """Returns the response with its body in `data` and `text`. A stream is read up to its `listed` event."""
    answer = link.getresponse()
    is_stream = answer.headers["Content-Type"] == "text/event-stream"
    answer.data = read_until(answer, "event: listed").encode() if is_stream else answer.read()
    answer.text = answer.data.decode(errors="replace")
    link.close()
    return answer


def ask(*request, **how):
    return receive(send(*request, **how))


def expect(status, part, *request, **how):
    answer = ask(*request, **how)
    assert answer.status == status and part in answer.text, (request[1:3], answer.status, answer.text[:400])
    return answer


def done(*request, **how):
    return json.loads(expect(200, "", *request, **how).text or "null")


def lacks(permission, name, *request, **how):
    expect(403, f"lacks permission '{permission}' on \"{name}\"", *request, **how)


def bootstrap():
    return done(None, "PUT", "acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT})


def rules(*triples):
    """Builds HCL rules from strings such as "key_prefix a/ write"."""
    return "".join('{} "{}" {{ policy = "{}" }}\n'.format(*each.split(" ")) for each in triples)


class Token(str):
    """The secret ID of a new token that has its own policy."""

    def __new__(cls, text, **more):
        policy = done(ROOT, "PUT", "acl/policy", {"Name": uuid.uuid4().hex, "Rules": text})
        made = done(ROOT, "PUT", "acl/token", {"Policies": [{"Name": policy["Name"]}], **more})
        self = super().__new__(cls, made["SecretID"])
        self.accessor, self.policy = made["AccessorID"], policy
        return self

    def change(self, text):
        done(ROOT, "PUT", f"acl/policy/{self.policy['ID']}", {**self.policy, "Rules": text})

    def delete(self):
        done(ROOT, "DELETE", f"acl/token/{self.accessor}")
