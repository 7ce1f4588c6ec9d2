"""An OpenID Connect issuer whose keys and signatures come from the openssl command."""

import base64
import json
import re
import subprocess
import time

AUDIENCE = "trireme"
SUBJECT = "system:serviceaccount:shop:ingest"


def openssl(*arguments, stdin=None):
    return subprocess.run(
        ["openssl", *map(str, arguments)], input=stdin, capture_output=True, check=True
    ).stdout


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Issuer:
    def __init__(self, name, directory):
        self.name = name
        self.directory = directory
        self.key_set = directory / f"{re.sub('[^a-z]', '', name)}.json"
        self.rotations = 0
        self.rotate()

    def rotate(self):
        """Replaces its two keys, and publishes the new ones."""
        self.rotations += 1
        stem = f"{self.key_set}-{self.rotations}"
        self.keys = {"RS256": f"{stem}.rsa", "ES256": f"{stem}.ec"}
        openssl("genrsa", "-out", self.keys["RS256"], 2048)
        openssl("ecparam", "-name", "prime256v1", "-genkey", "-out", self.keys["ES256"])
        modulus = openssl("rsa", "-in", self.keys["RS256"], "-noout", "-modulus")
        point = openssl("ec", "-in", self.keys["ES256"], "-pubout", "-outform", "DER")[
            -64:
        ]
        rsa = {
            "kty": "RSA",
            "e": "AQAB",
            "n": base64url(bytes.fromhex(modulus.decode().split("=")[1])),
        }
        elliptic = {
            "kty": "EC",
            "crv": "P-256",
            "x": base64url(point[:32]),
            "y": base64url(point[32:]),
        }
        keys = [
            {**rsa, "kid": f"RS256-{self.rotations}"},
            {**elliptic, "kid": f"ES256-{self.rotations}"},
        ]
        self.key_set.write_text(json.dumps({"keys": keys}))

    def token(self, algorithm="RS256", **claims):
        header = {"alg": algorithm, "kid": f"{algorithm}-{self.rotations}"}
        claims = {
            "iss": self.name,
            "aud": [AUDIENCE],
            "sub": SUBJECT,
            "exp": int(time.time()) + 600,
            **claims,
        }
        text = ".".join(
            base64url(json.dumps(part).encode()) for part in (header, claims)
        )
        if algorithm not in self.keys:
            return text + "."
        signature = openssl(
            "dgst", "-sha256", "-sign", self.keys[algorithm], stdin=text.encode()
        )
        if algorithm == "ES256":
            parsed = openssl("asn1parse", "-inform", "DER", stdin=signature).decode()
            numbers = re.findall(r"INTEGER +:(\w+)", parsed)
            signature = b"".join(
                int(number, 16).to_bytes(32, "big") for number in numbers
            )
        return f"{text}.{base64url(signature)}"
