package dev.primacy.pooler.pgbouncer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.core.id.Address;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The beginning of a login to PostgreSQL. With SCRAM (RFC 5802), the server shows the salt of the
 * role's secret before it gets any proof, and each new password has a new salt. A client that
 * leaves at that point does not count as a failed login.
 */
final class ServerLogin implements AutoCloseable {

  private static final int PROTOCOL_3 = 3 << 16;
  private static final int MAX_MESSAGE_BYTES = 1 << 16;
  private static final int AUTHENTICATION_OK = 0;
  private static final int AUTHENTICATION_MD5 = 5;
  private static final int AUTHENTICATION_SASL = 10;
  private static final int KEY_BITS = 256;
  private static final int NONCE_BYTES = 18;
  private static final String MECHANISM = "SCRAM-SHA-256";
  private static final String INVALID_AUTHORIZATION = "28000";
  private static final String INVALID_PASSWORD = "28P01";
  // The limit for the iterations keeps a server from occupying this process.
  private static final Pattern SERVER_FIRST =
      Pattern.compile(
          "r=([^,]+),s=((?:[A-Za-z0-9+/]{4})*[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]{2}),i=([1-9]\\d{0,6})");
  private static final SecureRandom RANDOM = new SecureRandom();

  /** What the server demands of a role. */
  sealed interface Challenge {}

  /** A role that is missing, or has no valid password, gets a salt that the server makes up. */
  record Scram(int iterations, String salt) implements Challenge {
    boolean isOf(String secret) {
      return secret.startsWith("%s$%d:%s$".formatted(MECHANISM, iterations, salt));
    }
  }

  record Md5() implements Challenge {}

  /** The server refuses the role whatever its password, usually because of pg_hba.conf. */
  record Refusal(String message) implements Challenge {}

  /** The server wants no password, or wants it in a way that says nothing about it. */
  record Other() implements Challenge {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Message(int kind, byte[] body) {
    boolean isRequest(int code) {
      return kind == 'R' && body.length >= Integer.BYTES && ByteBuffer.wrap(body).getInt() == code;
    }

    String findErrorField(char field) {
      Matcher found = Pattern.compile("\0" + field + "([^\0]*)").matcher(new String(body, UTF_8));
      return kind == 'E' && found.find() ? found.group(1) : "";
    }
  }

  private final Socket socket;
  private final DataInputStream in;
  private String exchange = "";
  private String nonce = "";

  private ServerLogin(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new DataInputStream(socket.getInputStream());
  }

  /** Connects as PgBouncer does with these settings. */
  static ServerLogin open(Address server, Map<String, String> settings) throws IOException {
    return new ServerLogin(PgBouncerServerSocket.open(server, settings));
  }

  /**
   * Asks to log in, and sends nothing secret.
   *
   * @throws IOException if the answer says nothing about the role, as when the server is full
   */
  Challenge begin(String role, String database) throws IOException {
    byte[] names =
        "user\0%s\0database\0%s\0application_name\0primacy-pooler\0\0"
            .formatted(role, database)
            .getBytes(UTF_8);
    int length = 2 * Integer.BYTES + names.length;
    write(ByteBuffer.allocate(length).putInt(length).putInt(PROTOCOL_3).put(names).array());
    Message answer = read();
    if (answer.findErrorField('C').equals(INVALID_AUTHORIZATION)) {
      return new Refusal(answer.findErrorField('M'));
    } else if (answer.kind() != 'R') {
      throw new IOException("the server takes no login now");
    } else if (answer.isRequest(AUTHENTICATION_SASL)
        && new String(answer.body(), UTF_8).contains(MECHANISM + "\0")) {
      return askForSalt();
    } else if (answer.isRequest(AUTHENTICATION_OK)) {
      endSession();
    }
    return answer.isRequest(AUTHENTICATION_MD5) ? new Md5() : new Other();
  }

  private Scram askForSalt() throws IOException {
    byte[] random = new byte[NONCE_BYTES];
    RANDOM.nextBytes(random);
    String first = "n=,r=" + Base64.getEncoder().encodeToString(random);
    byte[] mechanism = (MECHANISM + "\0").getBytes(UTF_8);
    byte[] text = ("n,," + first).getBytes(UTF_8);
    send(
        'p',
        ByteBuffer.allocate(mechanism.length + Integer.BYTES + text.length)
            .put(mechanism)
            .putInt(text.length)
            .put(text)
            .array());
    Matcher answer = SERVER_FIRST.matcher(new String(read().body(), UTF_8));
    if (!answer.find()) {
      throw new IOException("the server shows no salt");
    }
    exchange = first + "," + answer.group();
    nonce = answer.group(1);
    return new Scram(Integer.parseInt(answer.group(3)), answer.group(2));
  }

  /** Finishes the login. The password must be ASCII, because it is not normalized. */
  boolean isRejected(Scram challenge, String password) throws IOException {
    String last = "c=biws,r=" + nonce;
    try {
      byte[] proof = computeProof(challenge, password, exchange + "," + last);
      send('p', (last + ",p=" + Base64.getEncoder().encodeToString(proof)).getBytes(UTF_8));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException("the server's salt is unusable", e);
    }
    Message answer = read();
    if (answer.kind() == 'R') {
      endSession();
    }
    return answer.findErrorField('C').equals(INVALID_PASSWORD);
  }

  private static byte[] computeProof(Scram challenge, String password, String exchange)
      throws GeneralSecurityException {
    byte[] salt = Base64.getDecoder().decode(challenge.salt());
    var salted = new PBEKeySpec(password.toCharArray(), salt, challenge.iterations(), KEY_BITS);
    byte[] key =
        sign(
            SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                .generateSecret(salted)
                .getEncoded(),
            "Client Key");
    byte[] proof = sign(MessageDigest.getInstance("SHA-256").digest(key), exchange);
    for (int i = 0; i < proof.length; i++) {
      proof[i] ^= key[i];
    }
    return proof;
  }

  private static byte[] sign(byte[] key, String text) throws GeneralSecurityException {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
    return mac.doFinal(text.getBytes(UTF_8));
  }

  /** Otherwise the server would log a lost connection. */
  private void endSession() throws IOException {
    for (int kind = read().kind(); kind != 'E'; kind = read().kind()) {
      if (kind == 'Z') {
        send('X', new byte[0]);
        return;
      }
    }
  }

  private void send(char kind, byte[] body) throws IOException {
    int length = Integer.BYTES + body.length;
    write(ByteBuffer.allocate(1 + length).put((byte) kind).putInt(length).put(body).array());
  }

  private void write(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  private Message read() throws IOException {
    int kind = in.readByte();
    int length = in.readInt() - Integer.BYTES;
    if (length < 0 || length > MAX_MESSAGE_BYTES) {
      throw new IOException("the server is not PostgreSQL");
    }
    return new Message(kind, in.readNBytes(length));
  }

  /** Lets the server close first. After Java's own way to end TLS, it would log a reset. */
  @Override
  public void close() throws IOException {
    try (socket) {
      socket.shutdownOutput();
      var _ = in.readNBytes(MAX_MESSAGE_BYTES);
    } catch (IOException _) {
      // The answer has been read, and the server may have closed already.
    }
  }
}
