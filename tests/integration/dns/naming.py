"""naming.py PORT NAME TYPE -- asks a node's DNS server on loopback through dnspython, which takes
no message that is not well-formed, and prints the code and then the records, sorted, a line each.
Asks over TCP and then over UDP, and prints the second answer."""
import sys

import dns.flags
import dns.message
import dns.query
import dns.rcode
import dns.rdatatype

port, name, kind = int(sys.argv[1]), sys.argv[2], sys.argv[3]
query = dns.message.make_query(name, kind, use_edns=0, payload=1232)
for ask in dns.query.tcp, dns.query.udp:
    answer = ask(query, "127.0.0.1", port=port, timeout=60)
print(dns.rcode.to_text(answer.rcode()), "cut" if answer.flags & dns.flags.TC else "")
for section in answer.answer, answer.additional:
    lines = [f"{dns.rdatatype.to_text(records.rdtype)} {record}" for records in section for record in records]
    print("".join(f"{line}\n" for line in sorted(lines)), end="")
