"""Records responses in the file that RK_RESPONSES names, so that `make check-openapi` can validate them."""
import gzip
import json
import os


def record_response(method, target, status, headers, body):
    if path := os.environ.get("RK_RESPONSES"):
        if headers.get("Content-Encoding") == "gzip":
            body = gzip.decompress(body)
        fields = [method, target.partition("?")[0], status, headers.get("Content-Type", ""),
                  body.decode(errors="replace")]
        with open(path, "ab", buffering=0) as file:  # a single write, because other processes append too
            file.write(json.dumps(fields).encode() + b"\n")
