package io.quorder;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;

/**
 * The settings for tokens and TLS; each may be null. Files are read for each connection, so changes
 * need no restart.
 */
record Security(
    String token,
    Path tokenFile,
    SSLContext context,
    Path caFile,
    Path certFile,
    Path keyFile,
    String serverName) {
  private static final int DER_OCTET_STRING = 0x04;
  private static final int DER_SEQUENCE = 0x30;
  private static final Pattern PEM_KEY =
      Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END");

  Security {
    if ((certFile == null) != (keyFile == null)) {
      throw new IllegalArgumentException("a certificate and its key must be set together");
    }
    if (caFile == null && (certFile != null || (serverName != null && context == null))) {
      throw new IllegalArgumentException("certificate and serverName need caFile");
    }
  }

  /** Returns the present token, or null. */
  String readToken() throws IOException {
    String text = token;
    if (tokenFile != null) {
      byte[] bytes = Files.readAllBytes(tokenFile);
      boolean utf16 =
          bytes.length > 1 && (bytes[0] & 0xfe) == 0xfe; // Begins with a byte order mark.
      text =
          new String(bytes, utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
              .replace("\ufeff", "")
              .strip();
    }
    return text == null || text.isEmpty() ? null : text;
  }

  /** Returns the present token, or null if its file is empty or unreadable. */
  String rereadToken() {
    try {
      return readToken();
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Returns an engine that verifies the certificate and the name of a node, or null for plain TCP.
   */
  SSLEngine newEngine(String host, int port) throws IOException, GeneralSecurityException {
    if (context == null && caFile == null) {
      return null;
    }
    SSLEngine engine =
        (context == null ? loadContext() : context)
            .createSSLEngine(serverName == null ? host : serverName, port);
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return engine;
  }

  private SSLContext loadContext() throws IOException, GeneralSecurityException {
    KeyStore authorities = emptyStore();
    for (Certificate certificate : readCertificates(caFile)) {
      authorities.setCertificateEntry("ca" + authorities.size(), certificate);
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(authorities);
    SSLContext loaded = SSLContext.getInstance("TLSv1.3");
    loaded.init(
        certFile == null ? new KeyManager[0] : loadIdentity(), trust.getTrustManagers(), null);
    return loaded;
  }

  private KeyManager[] loadIdentity() throws IOException, GeneralSecurityException {
    Certificate[] chain = readCertificates(certFile);
    char[] password = {};
    KeyStore identity = emptyStore();
    identity.setKeyEntry("client", readKey(chain[0]), password, chain);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(identity, password);
    return keys.getKeyManagers();
  }

  /** The store exists only in memory. JKS avoids the slow key derivation of PKCS12. */
  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  private static Certificate[] readCertificates(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      Certificate[] found =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(in)
              .toArray(Certificate[]::new);
      if (found.length == 0) {
        throw new SSLException(file + " has no certificate");
      }
      return found;
    } catch (GeneralSecurityException e) {
      throw new SSLException(file + " has no valid certificate: " + e.getMessage(), e);
    }
  }

  private PrivateKey readKey(Certificate certificate) throws IOException, GeneralSecurityException {
    Matcher pem = PEM_KEY.matcher(Files.readString(keyFile, StandardCharsets.ISO_8859_1));
    if (!pem.find()) {
      throw new SSLException(keyFile + " has no private key in PEM without a passphrase");
    }
    byte[] key = Base64.getMimeDecoder().decode(pem.group(2));
    if (pem.group(1) != null) {
      key = toPkcs8(key, certificate.getPublicKey().getEncoded());
    }
    return KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
        .generatePrivate(new PKCS8EncodedKeySpec(key));
  }

  /**
   * Wraps a key in OpenSSL's traditional format, which Java cannot read. The algorithm is the first
   * element of the public key.
   */
  private static byte[] toPkcs8(byte[] key, byte[] publicKey) {
    int start = 2 + (publicKey[1] < 0 ? publicKey[1] & 0x7f : 0);
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    content.writeBytes(new byte[] {2, 1, 0}); // Version 0.
    content.write(publicKey, start, 2 + publicKey[start + 1]);
    content.writeBytes(der(DER_OCTET_STRING, key));
    return der(DER_SEQUENCE, content.toByteArray());
  }

  private static byte[] der(int tag, byte[] content) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (content.length > 0xff) {
      out.write(0x82);
      out.write(content.length >> 8);
    } else if (content.length > 0x7f) {
      out.write(0x81);
    }
    out.write(content.length);
    out.writeBytes(content);
    return out.toByteArray();
  }

  /** Omits the token. */
  @Override
  public String toString() {
    return "Security[caFile=" + caFile + "]";
  }
}
