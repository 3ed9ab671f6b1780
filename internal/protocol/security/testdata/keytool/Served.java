import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.StringJoiner;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** Prints the certificates that a server shows if it loads each key store as Kafka does. */
class Served {
  public static void main(String[] files) throws Exception {
    for (String name : files) {
      File file = new File(name);
      System.out.println(file.getName() + ": " + served(file));
    }
  }

  static String served(File file) throws Exception {
    KeyStore store = KeyStore.getInstance(file, "example".toCharArray());
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, (file.getName().equals("key-password.p12") ? "another" : "example").toCharArray());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    InetAddress host = InetAddress.getLoopbackAddress();
    try (ServerSocket server = context.getServerSocketFactory().createServerSocket(0, 1, host);
        SSLSocket client = (SSLSocket) context.getSocketFactory().createSocket(host, server.getLocalPort());
        SSLSocket accepted = (SSLSocket) server.accept()) {
      Thread handshake = new Thread(accepted::getSession);
      handshake.start();
      SSLSession session = client.getSession();
      handshake.join();
      StringJoiner names = new StringJoiner(" ");
      for (Certificate c : session.getPeerCertificates()) {
        names.add(((X509Certificate) c).getSubjectX500Principal().getName());
      }
      return names.toString();
    } catch (IOException e) {
      return "nothing";
    }
  }
}
