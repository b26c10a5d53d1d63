"""The certificates of the lab's servers. A CA of the lab signs them, and `terrace lab exec` makes curl trust it."""

import datetime
import ipaddress
import pathlib

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

VALIDITY = datetime.timedelta(days=365)
CA_NAME = "terrace lab"


def name_of(text: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text)])


def general_name(text: str) -> x509.GeneralName:
    return x509.IPAddress(ipaddress.ip_address(text)) if text.replace(".", "").isdigit() else x509.DNSName(text)


class Authority:
    def __init__(self, path: pathlib.Path) -> None:
        """Writes the CA's certificate to `path`. Its key stays in memory."""
        self.key = ec.generate_private_key(ec.SECP256R1())
        path.write_bytes(self.sign(CA_NAME, self.key, x509.BasicConstraints(ca=True, path_length=0)))

    def sign(self, subject: str, key: ec.EllipticCurvePrivateKey, extension: x509.ExtensionType) -> bytes:
        now = datetime.datetime.now(datetime.UTC)
        builder = x509.CertificateBuilder(
            name_of(CA_NAME), name_of(subject), key.public_key(), x509.random_serial_number(), now, now + VALIDITY
        )
        signed = builder.add_extension(extension, critical=False).sign(self.key, hashes.SHA256())
        return signed.public_bytes(serialization.Encoding.PEM)

    def issue(self, names: list[str]) -> bytes:
        """Returns a certificate for these names, followed by its key."""
        key = ec.generate_private_key(ec.SECP256R1())
        certificate = self.sign("server", key, x509.SubjectAlternativeName(map(general_name, names)))
        plain = serialization.NoEncryption()
        return certificate + key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, plain)
