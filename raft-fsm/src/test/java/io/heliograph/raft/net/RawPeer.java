package io.heliograph.raft.net;

import io.heliograph.kv.Pem;
import io.heliograph.net.HostPort;
import io.heliograph.raft.TlsFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A client that sends raw bytes to the Raft port. */
final class RawPeer implements AutoCloseable {

    private static final char[] NO_PASSWORD = new char[0];

    private final Socket socket;
    private boolean closedByServer;

    private RawPeer(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout((int) Net.PATIENCE.toMillis());
        socket.setTcpNoDelay(true);
    }

    static RawPeer plain(String address) throws IOException {
        HostPort at = HostPort.parse(address);
        return new RawPeer(new Socket(InetAddress.getByName(at.host()), at.port()));
    }

    /** Connects with TLS. Does not check its certificate, unlike {@link MemberNetwork}. */
    static RawPeer tls(String address, TlsFiles own, byte[] trusted) throws Exception {
        CertificateFactory certificates = CertificateFactory.getInstance("X.509");
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(null, null);
        Certificate certificate = Pem.certificates(own.certificate()).get(0);
        keys.setKeyEntry("own", Pem.privateKey(own.key()), NO_PASSWORD, new Certificate[] {certificate});
        keys.setCertificateEntry("ca", certificates.generateCertificate(new ByteArrayInputStream(trusted)));
        KeyManagerFactory keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keyManagers.init(keys, NO_PASSWORD);
        TrustManagerFactory trustManagers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trustManagers.init(keys);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
        HostPort at = HostPort.parse(address);
        return new RawPeer(context.getSocketFactory().createSocket(InetAddress.getByName(at.host()), at.port()));
    }

    static byte[] hello(String groupName, String id) throws IOException {
        return frame(1, Handshake.PROTOCOL_VERSION, groupName, id.getBytes(StandardCharsets.UTF_8));
    }

    static byte[] frame(int kind, long id, String subject, byte[] payload) throws IOException {
        byte[] name = subject.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(11 + name.length + payload.length);
        out.writeByte(kind);
        out.writeLong(id);
        out.writeShort(name.length);
        out.write(name);
        out.write(payload);
        return bytes.toByteArray();
    }

    void send(byte... bytes) {
        try {
            socket.getOutputStream().write(bytes);
            socket.getOutputStream().flush();
        } catch (IOException e) {
            closedByServer = true;
        }
    }

    /** Reads the next frame and returns its kind. */
    int receive() throws IOException {
        InputStream in = socket.getInputStream();
        byte[] length = in.readNBytes(4);
        byte[] rest = in.readNBytes(
                (length[0] & 0xff) << 24 | (length[1] & 0xff) << 16 | (length[2] & 0xff) << 8 | length[3] & 0xff);
        return rest[0];
    }

    /** Waits until the server closes the connection. Returns whether it did so without completing the handshake. */
    boolean isRejected() throws IOException {
        if (closedByServer) {
            return true;
        }
        byte[] all;
        try {
            all = socket.getInputStream().readAllBytes();
        } catch (SocketTimeoutException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
        return all.length < 5 || all[4] != 1;
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }
}
