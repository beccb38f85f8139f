package io.heliograph.kv;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemHeader;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;

/**
 * Reads certificates and private keys from PEM files (RFC 7468). Every error message is one line that names the file.
 */
public final class Pem {

    private static final int MAX_BYTES = 1024 * 1024;
    private static final Pattern BOUNDARY = Pattern.compile("-----(BEGIN|END) [A-Z0-9 ]+-----");
    private static final List<String> KEY_ALGORITHMS = List.of("RSA", "EC", "EdDSA");

    private Pem() {}

    /** Reads all certificates of a file; at least one. */
    public static List<X509Certificate> certificates(Path file) throws IOException {
        List<X509Certificate> certificates = new ArrayList<>();
        List<PemObject> blocks = blocks(file);
        for (PemObject block : blocks) {
            if (block.getType().equals("CERTIFICATE")) {
                try {
                    certificates.add((X509Certificate) CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(block.getContent())));
                } catch (CertificateException e) {
                    throw new IOException(file + " is damaged: cannot read its certificate", e);
                }
            }
        }
        if (certificates.isEmpty()) {
            throw new IOException(
                    file + " holds no CERTIFICATE but a " + blocks.get(0).getType());
        }
        return certificates;
    }

    /**
     * Reads the first private key of a file. Accepts PKCS #8 and the older formats for RSA (RFC 8017, appendix A.1.2)
     * and elliptic curves (RFC 5915).
     */
    public static PrivateKey privateKey(Path file) throws IOException {
        for (PemObject block : blocks(file)) {
            if (block.getType().endsWith("PRIVATE KEY")) {
                return privateKey(file, block);
            }
        }
        throw new IOException(file + " holds no PRIVATE KEY");
    }

    private static PrivateKey privateKey(Path file, PemObject block) throws IOException {
        // PKCS #8 marks encryption in the type, the older formats in a header (RFC 1421, section 4.6.1.1)
        List<?> headers = block.getHeaders();
        if (block.getType().startsWith("ENCRYPTED ")
                || headers.stream()
                        .anyMatch(header -> ((PemHeader) header).getValue().contains("ENCRYPTED"))) {
            throw new IOException(file + " is encrypted, and the daemon cannot ask for a passphrase; decrypt it"
                    + " (openssl pkey -in KEY -out PLAIN) and let only the daemon's user read it");
        }
        byte[] pkcs8 = toPkcs8(file, block);
        IOException failure = new IOException(file + " holds no RSA, EC or Ed25519 key, or is damaged");
        for (String algorithm : KEY_ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (GeneralSecurityException e) { // another algorithm, or damaged
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }

    private static List<PemObject> blocks(Path file) throws IOException {
        String text = text(file);
        List<PemObject> blocks = new ArrayList<>();
        // PemReader skips a boundary that is indented, follows a byte order mark or shares its line
        try (PemReader reader =
                new PemReader(new StringReader(BOUNDARY.matcher(text).replaceAll("\n$0\n")))) {
            for (PemObject block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
                blocks.add(block);
            }
        } catch (IOException e) {
            throw new IOException(
                    e.getCause() instanceof DecoderException
                            ? file + " is damaged: the text between BEGIN and END is not base64"
                            : file + " is cut off: a BEGIN line has no matching END line",
                    e);
        }
        if (blocks.isEmpty()) {
            throw new IOException(file + " is not PEM text: it has no '-----BEGIN …-----' line");
        }
        return blocks;
    }

    /** Encodes bytes as a block of a PEM file. */
    public static String encode(String type, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n";
    }

    private static String text(Path file) throws IOException {
        try {
            if (Files.isDirectory(file)) {
                throw new IOException(file + " is a directory, not a PEM file");
            }
            if (Files.exists(file) && !Files.isRegularFile(file)) {
                throw new IOException(file + " is not a regular file");
            }
            if (Files.size(file) > MAX_BYTES) {
                throw new IOException(file + " is too large for a PEM file");
            }
            return new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            throw new IOException("there is no file " + file, e);
        } catch (FileSystemException e) {
            String reason = e instanceof AccessDeniedException ? "permission denied" : e.getReason();
            throw new IOException("cannot read " + file + ": " + reason, e);
        }
    }

    /** Converts a key to PKCS #8 (RFC 5208), the only format that Java reads. */
    private static byte[] toPkcs8(Path file, PemObject block) throws IOException {
        try {
            return switch (block.getType()) {
                case "PRIVATE KEY" -> block.getContent();
                case "RSA PRIVATE KEY" -> {
                    var algorithm = new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);
                    yield new PrivateKeyInfo(algorithm, RSAPrivateKey.getInstance(block.getContent())).getEncoded();
                }
                case "EC PRIVATE KEY" -> {
                    ECPrivateKey key = ECPrivateKey.getInstance(block.getContent());
                    var algorithm =
                            new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, key.getParametersObject());
                    yield new PrivateKeyInfo(algorithm, key).getEncoded();
                }
                default -> throw new IOException(file + " holds a key of unknown type " + block.getType());
            };
        } catch (RuntimeException e) {
            throw new IOException(file + " is damaged: cannot read its " + block.getType(), e);
        }
    }
}
