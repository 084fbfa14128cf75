"""Keys and JWTs. OpenSSL signs them, as an independent implementation."""
import base64
import json
import subprocess
import time
import uuid

CURVES = {"ES256": ("P-256", 32), "ES384": ("P-384", 48), "ES512": ("P-521", 66)}
PSS = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"]


def run(*argv, data=b""):
    return subprocess.run(argv, input=data, capture_output=True, check=True).stdout


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def der_integers(der):
    at = 3 if der[1] == 0x81 else 2
    while at < len(der):
        yield int.from_bytes(der[at + 2:at + 2 + der[at + 1]], "big")
        at += 2 + der[at + 1]


class Key:
    def __init__(self, alg, bits=2048, directory="."):
        self.alg, self.kid = alg, str(uuid.uuid4())
        self.path = f"{directory}/{self.kid}.key"
        if alg in CURVES:
            options = ["EC", "-pkeyopt", "ec_paramgen_curve:" + CURVES[alg][0]]
        else:
            options = ["ed25519"] if alg == "EdDSA" else ["RSA", "-pkeyopt", f"rsa_keygen_bits:{bits}"]
        run("openssl", "genpkey", "-out", self.path, "-algorithm", *options)
        self.pem = run("openssl", "pkey", "-in", self.path, "-pubout").decode()

    def jwk(self):
        der = base64.b64decode("".join(self.pem.splitlines()[1:-1]))
        if self.alg in CURVES:
            curve, size = CURVES[self.alg]
            return {"kid": self.kid, "kty": "EC", "crv": curve,
                    "x": b64(der[-2 * size:-size]), "y": b64(der[-size:])}
        if self.alg == "EdDSA":
            return {"kid": self.kid, "kty": "OKP", "crv": "Ed25519", "x": b64(der[-32:])}
        modulus = run("openssl", "rsa", "-in", self.path, "-noout", "-modulus").decode().strip().split("=")[1]
        return {"kid": self.kid, "kty": "RSA", "n": b64(bytes.fromhex(modulus)), "e": "AQAB"}

    def sign(self, alg, data):
        if alg == "EdDSA":
            with open("message", "wb") as file:
                file.write(data)
            return run("openssl", "pkeyutl", "-sign", "-rawin", "-inkey", self.path, "-in", "message")
        padding = PSS if alg[0] == "P" else []
        signature = run("openssl", "dgst", "-sha" + alg[2:], "-sign", self.path, *padding, data=data)
        if alg in CURVES:
            return b"".join(number.to_bytes(CURVES[alg][1], "big") for number in der_integers(signature))
        return signature

    def jwt(self, alg=None, header=None, **claims):
        header = {"kid": self.kid} if header is None else header
        text = unsigned({"alg": alg or self.alg, **header}, **claims)
        return text + "." + b64(self.sign(alg or self.alg, text.encode()))


def unsigned(header, **claims):
    now = int(time.time())
    claims = {"sub": "web", "aud": "raftkv", "iat": now, "exp": now + 3600, **claims}
    return b64(json.dumps(header).encode()) + "." + b64(json.dumps(claims).encode())
