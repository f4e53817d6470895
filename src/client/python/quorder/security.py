"""Tokens and TLS, with which the program identifies itself to the nodes and verifies their identity."""

import codecs
import os
import ssl
from typing import Optional


def _option(value: Optional[str], variable: str) -> str:
    """Returns the program's option, or the environment variable if the option is None. An empty string turns
    the option off."""
    return os.environ.get(variable, "") if value is None else os.fspath(value)


class Security:
    """The options for tokens and TLS. Files are read for each connection, so changes need no restart."""

    def __init__(self, token: Optional[str] = None, token_file: Optional[str] = None,
                 ca_file: Optional[str] = None, cert_file: Optional[str] = None,
                 key_file: Optional[str] = None, server_name: Optional[str] = None) -> None:
        if token is not None and token_file is not None:
            raise ValueError("token and token_file are mutually exclusive")
        is_given = token is not None or token_file is not None
        self._token = token or "" if is_given else os.environ.get("QUORDER_TOKEN", "")
        self._token_file = (os.fspath(token_file or "") if is_given or self._token
                            else os.environ.get("QUORDER_TOKEN_FILE", ""))
        self._ca_file = _option(ca_file, "QUORDER_CA_FILE")
        self._cert_file = _option(cert_file, "QUORDER_CERT_FILE")
        self._key_file = _option(key_file, "QUORDER_KEY_FILE")
        self._server_name = _option(server_name, "QUORDER_SERVER_NAME")
        if bool(self._cert_file) != bool(self._key_file):
            raise ValueError("cert_file and key_file must be set together")
        if not self._ca_file and (self._cert_file or self._server_name):
            raise ValueError("cert_file, key_file and server_name need ca_file")

    def token(self) -> str:
        """Returns the current token, or "". Raises OSError if its file cannot be read."""
        if not self._token_file:
            return self._token
        with open(self._token_file, "rb") as file:
            text = file.read()
        is_utf16 = text.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        return text.decode("utf-16" if is_utf16 else "utf-8-sig").strip()

    def reread_token(self) -> Optional[str]:
        """Returns the token in the file, "" if the file is empty or unreadable, or None without a file."""
        try:
            return self.token() if self._token_file else None
        except (OSError, ValueError):
            return ""

    def explain_missing_token(self) -> str:
        """Returns why token() has returned no token, or "" if the client has no token file."""
        return f"The token file {self._token_file} is empty." if self._token_file else ""

    def context(self) -> Optional[ssl.SSLContext]:
        """The settings for TLS, or None for plain connections. Raises OSError for an invalid file."""
        if not self._ca_file:
            return None
        context = ssl.create_default_context(cafile=self._ca_file)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        # Trusts each authority in the file, even one whose own issuer is missing, as curl does.
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # pylint: disable=no-member
        if self._cert_file:
            context.load_cert_chain(self._cert_file, self._key_file, password=lambda: "")
        return context

    def expected_name(self, host: str) -> str:
        """The name or IP address that the certificate of a node must contain."""
        return self._server_name or host
