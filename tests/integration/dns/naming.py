"""naming.py PORT NAME TYPE -- asks a node's DNS server on loopback through dnspython, which takes
no message that is not well-formed, and prints the code and then the records, sorted, a line each.
Asks over TCP and then over UDP, and prints the second answer.

With PROXY_DNS_PORT, fails unless the proxy at that port comes to give the same answer as the node."""
import os
import sys

import dns.flags
import dns.message
import dns.query
import dns.rcode
import dns.rdatatype

from harness.waiting import wait_for

PORT, NAME, KIND = int(sys.argv[1]), sys.argv[2], sys.argv[3]


def lines_at(port):
    query = dns.message.make_query(NAME, KIND, use_edns=0, payload=1232)
    for ask in dns.query.tcp, dns.query.udp:
        answer = ask(query, "127.0.0.1", port=port, timeout=60)
    lines = [f"{dns.rcode.to_text(answer.rcode())} {'cut' if answer.flags & dns.flags.TC else ''}"]
    for section in answer.answer, answer.additional:
        lines += sorted(f"{dns.rdatatype.to_text(records.rdtype)} {record}"
                        for records in section for record in records)
    return lines


if "PROXY_DNS_PORT" in os.environ and KIND != "PTR":
    wait_for("the same answer from the proxy",
             lambda: lines_at(int(os.environ["PROXY_DNS_PORT"])) == lines_at(PORT))
print("\n".join(lines_at(PORT)))
