package dev.primacy.ports;

import dev.primacy.ports.HttpPage.Request;
import dev.primacy.ports.HttpPage.Response;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpDecoderConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.timeout.ReadTimeoutHandler;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection to an HTTP port. It gets one answer, within limits of bytes and time. */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {

  private static final Logger LOGGER = LoggerFactory.getLogger(HttpConnection.class);

  /** Includes the TLS handshake, whose buffers the budget does not see. */
  private static final int MAX_RECEIVED_BYTES = 16 << 10;

  private static final int MAX_HEADER_BYTES = 8 << 10;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  // A health check waits up to 30 s for an agent that starts.
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(40);
  private static final String DEADLINE = "deadline";

  private final SocketChannel channel;
  private final PortBudget.Account account;
  private final RequestThreads threads;
  private final HttpPage pages;
  // Only the network thread uses these.
  private @Nullable HttpRequest request;
  private boolean isRequestRead;

  HttpConnection(
      SocketChannel channel, PortBudget.Account account, RequestThreads threads, HttpPage pages) {
    this.channel = channel;
    this.account = account;
    this.threads = threads;
    this.pages = pages;
  }

  void start(Optional<Supplier<SSLEngine>> tls) {
    ChannelPipeline pipeline = channel.pipeline().addLast(new ReceiveLimit());
    tls.ifPresent(engines -> pipeline.addLast(new SslHandler(engines.get(), this::execute)));
    pipeline
        .addLast(new HttpServerCodec(new HttpDecoderConfig().setMaxHeaderSize(MAX_HEADER_BYTES)))
        .addLast(this)
        .addLast(DEADLINE, createDeadline(REQUEST_TIMEOUT));
  }

  /**
   * Creates a handler that aborts the connection after {@code timeout}. Netty's read timeout acts
   * as a fixed deadline here, because this class passes no reads on to it.
   */
  private ChannelHandler createDeadline(Duration timeout) {
    return new ReadTimeoutHandler(timeout.toMillis(), TimeUnit.MILLISECONDS) {
      @Override
      protected void readTimedOut(ChannelHandlerContext context) {
        abort();
      }
    };
  }

  private void execute(Runnable work) {
    threads.execute(this, account.caller(), work);
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  void abort() {
    account.abort();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
    if (isRequestRead) {
      return;
    }
    if (part.decoderResult().isFailure()) {
      abort();
      return;
    }
    if (part instanceof HttpRequest head) {
      request = head;
    }
    if (part instanceof LastHttpContent && request != null) { // no page reads the body
      onRequestRead(request);
    }
  }

  private void onRequestRead(HttpRequest head) {
    isRequestRead = true;
    channel.pipeline().replace(DEADLINE, DEADLINE, createDeadline(ANSWER_TIMEOUT));
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    SSLSession session = tls == null ? null : tls.engine().getSession();
    account.identify(session);
    var read =
        new Request(head.method().name(), URI.create(head.uri()), Optional.ofNullable(session));
    execute(() -> answer(read));
  }

  private void answer(Request read) {
    try {
      // Refuse a URI such as "//replica/". It would be parsed as a host and the path "/", and the
      // primary passes the health check of that path.
      URI uri = read.uri();
      Response response =
          uri.toString().startsWith("//") || !String.valueOf(uri.getPath()).startsWith("/")
              ? Response.empty(HttpURLConnection.HTTP_BAD_REQUEST)
              : pages.respond(read);
      onNetworkThread(() -> send(response, !read.method().equals("HEAD")));
    } catch (IOException | RuntimeException e) {
      LOGGER.debug("a page has failed", e);
      onNetworkThread(this::abort);
    }
  }

  private void onNetworkThread(Runnable work) {
    try {
      channel.eventLoop().execute(work);
    } catch (RejectedExecutionException _) {
      // The port is closed, and so is this connection.
    }
  }

  private void send(Response response, boolean withBody) {
    byte[] body = withBody ? response.body().getBytes(StandardCharsets.UTF_8) : new byte[0];
    var message =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(response.status()),
            channel.alloc().heapBuffer(body.length).writeBytes(body));
    response.headers().forEach((name, value) -> message.headers().set(name, value));
    message.headers().set("Connection", "close");
    if (withBody) {
      message.headers().setInt("Content-Length", body.length);
    }
    var _ = channel.writeAndFlush(message).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && !isRequestRead) {
      abort();
    }
  }

  /** Callers cause these, with a reset or a bad handshake or URI, so they must not fill the log. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    abort();
  }

  /** Closes a connection that sends too much. */
  private final class ReceiveLimit extends ChannelInboundHandlerAdapter {
    private long received;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      received += bytes.readableBytes();
      if (received > MAX_RECEIVED_BYTES) {
        bytes.release();
        abort();
      } else {
        context.fireChannelRead(bytes);
      }
    }
  }
}
