package dev.primacy.chaos;

import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/**
 * A connection to a manager over TLS, with the TLS library of gRPC. It has no thread and no buffer
 * of its own, so there can be thousands. It is meant for short writes, which never fill a socket.
 */
final class TlsChannel implements ByteChannel {
  private static final int BUFFER = 32 * 1024;
  private static final byte[] NOTHING = {};
  private static final ThreadLocal<ByteBuffer> RECEIVED =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BUFFER));
  private static final ThreadLocal<ByteBuffer> TO_SEND =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BUFFER));

  private final SocketChannel socket;
  private final SSLEngine engine;
  private final ByteArrayOutputStream waitsForHandshake = new ByteArrayOutputStream();
  private byte[] partOfRecord = NOTHING;

  static SslContext context(TlsFiles certificate) throws SSLException {
    return GrpcSslContexts.forClient()
        .keyManager(certificate.keyManager())
        .trustManager(certificate.trusting(Set.of(CertificateRole.MANAGER)))
        .build();
  }

  /** Begins the handshake on a connected socket. {@link #read} continues it. */
  TlsChannel(SocketChannel socket, SslContext context) throws IOException {
    this.socket = socket;
    InetSocketAddress manager = (InetSocketAddress) socket.getRemoteAddress();
    engine =
        context.newEngine(ByteBufAllocator.DEFAULT, manager.getHostString(), manager.getPort());
    engine.beginHandshake();
    continueHandshake();
  }

  /** Does all that is possible without a further message from the manager. */
  private void continueHandshake() throws IOException {
    while (isInHandshake() && engine.getHandshakeStatus() != HandshakeStatus.NEED_UNWRAP) {
      if (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
        engine.getDelegatedTask().run();
      }
      send(ByteBuffer.allocate(0));
    }
    if (!isInHandshake() && waitsForHandshake.size() > 0) {
      send(ByteBuffer.wrap(waitsForHandshake.toByteArray()));
      waitsForHandshake.reset();
    }
  }

  private boolean isInHandshake() {
    return engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING;
  }

  /**
   * @param plain must have room for 32 KiB, because nothing that is decrypted is kept here
   */
  @Override
  public int read(ByteBuffer plain) throws IOException {
    ByteBuffer encrypted = RECEIVED.get().clear().put(partOfRecord);
    if (socket.read(encrypted) < 0) {
      return -1;
    }
    encrypted.flip();
    int before = plain.position();
    for (boolean isWhole = true; isWhole && encrypted.hasRemaining(); ) {
      SSLEngineResult result = engine.unwrap(encrypted, plain);
      isWhole = result.getStatus() == Status.OK;
      if (result.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
        continueHandshake();
      }
    }
    partOfRecord = encrypted.hasRemaining() ? new byte[encrypted.remaining()] : NOTHING;
    encrypted.get(partOfRecord);
    return plain.position() - before;
  }

  @Override
  public int write(ByteBuffer plain) throws IOException {
    int length = plain.remaining();
    if (isInHandshake()) {
      byte[] bytes = new byte[length];
      plain.get(bytes);
      waitsForHandshake.writeBytes(bytes);
    } else {
      send(plain);
    }
    return length - plain.remaining();
  }

  private void send(ByteBuffer plain) throws IOException {
    ByteBuffer encrypted = TO_SEND.get().clear();
    engine.wrap(plain, encrypted);
    socket.write(encrypted.flip());
  }

  @Override
  public boolean isOpen() {
    return socket.isOpen();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
