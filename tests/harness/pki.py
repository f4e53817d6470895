"""Creates certificates with the program openssl, as a company's own authorities would."""

import pathlib

import harness

AUTHORITY = ("basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign")
HOST = ("subjectAltName=IP:127.0.0.1",)
DAY = 24 * 3600


class Pki:
    """A directory with the files NAME.pem and NAME.key of each certificate."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(exist_ok=True)

    def cert(self, name):
        return self.directory / f"{name}.pem"

    def key(self, name):
        return self.directory / f"{name}.key"

    def issue(self, name, issuer=None, days=30, extensions=()):
        """Without `issuer`, the certificate is self-signed."""
        signer = ("-CA", self.cert(issuer), "-CAkey", self.key(issuer)) if issuer else ()
        added = [word for one in extensions for word in ("-addext", one)]
        harness.run(["openssl", "req", "-config", "/dev/null", "-x509", *signer, "-newkey", "ec",
                     "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", str(days),
                     "-subj", f"/CN={name}", *added, "-keyout", self.key(name), "-out", self.cert(name)],
                    check=True, capture_output=True)

    def join(self, name, *parts):
        """Replaces NAME.pem atomically with the certificates `parts`. Returns its path."""
        draft = self.directory / "draft"
        draft.write_text("".join(self.cert(part).read_text() for part in parts))
        return draft.replace(self.cert(name))
