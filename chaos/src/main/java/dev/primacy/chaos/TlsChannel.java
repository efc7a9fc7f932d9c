package dev.primacy.chaos;

import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.util.Set;
import javax.net.ssl.SSLEngine;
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
  private static final ThreadLocal<ByteBuffer> ENCRYPTED =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BUFFER));

  private final SocketChannel socket;
  private final SSLEngine engine;
  private byte[] partOfRecord = NOTHING;

  static SslContext context(TlsFiles certificate) throws SSLException {
    return GrpcSslContexts.forClient()
        .keyManager(certificate.keyManager())
        .trustManager(certificate.trusting(Set.of(CertificateRole.MANAGER)))
        .build();
  }

  /** Does the handshake. The socket must be connected, and must block until this returns. */
  TlsChannel(SocketChannel socket, SslContext context) throws IOException {
    this.socket = socket;
    InetSocketAddress manager = (InetSocketAddress) socket.getRemoteAddress();
    engine =
        context.newEngine(ByteBufAllocator.DEFAULT, manager.getHostString(), manager.getPort());
    shakeHands();
  }

  private void shakeHands() throws IOException {
    ByteBuffer received = ByteBuffer.allocate(BUFFER).flip();
    ByteBuffer unused = ByteBuffer.allocate(BUFFER);
    engine.beginHandshake();
    while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      switch (engine.getHandshakeStatus()) {
        case NEED_WRAP -> write(ByteBuffer.allocate(0));
        case NEED_TASK -> {
          engine.getDelegatedTask().run();
          write(ByteBuffer.allocate(0));
        }
        default -> {
          if (engine.unwrap(received, unused).getStatus() == Status.BUFFER_UNDERFLOW) {
            if (socket.read(received.compact()) < 0) {
              throw new EOFException("the manager hung up during the TLS handshake");
            }
            received.flip();
          }
        }
      }
    }
    keep(received);
  }

  /**
   * @param plain must have room for 32 KiB, because nothing that is decrypted is kept here
   */
  @Override
  public int read(ByteBuffer plain) throws IOException {
    ByteBuffer encrypted = ENCRYPTED.get().clear().put(partOfRecord);
    if (socket.read(encrypted) < 0) {
      return -1;
    }
    encrypted.flip();
    int before = plain.position();
    for (boolean isWhole = true; isWhole && encrypted.hasRemaining(); ) {
      isWhole = engine.unwrap(encrypted, plain).getStatus() == Status.OK;
    }
    keep(encrypted);
    return plain.position() - before;
  }

  private void keep(ByteBuffer encrypted) {
    partOfRecord = encrypted.hasRemaining() ? new byte[encrypted.remaining()] : NOTHING;
    encrypted.get(partOfRecord);
  }

  @Override
  public int write(ByteBuffer plain) throws IOException {
    ByteBuffer encrypted = ENCRYPTED.get().clear();
    int taken = engine.wrap(plain, encrypted).bytesConsumed();
    socket.write(encrypted.flip());
    return taken;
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
