package dev.primacy.manager;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListener;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Gives each call a {@link DataFrameWriter}. gRPC does not tell a call its HTTP/2 stream, so the
 * stream's ID is put among the call's headers when they arrive.
 */
final class DataFrameInterceptor implements ServerInterceptor {

  static final Metadata.Key<String> STREAM_ID =
      Metadata.Key.of("primacy-stream", Metadata.ASCII_STRING_MARSHALLER);

  /** Creates the writer for a stream of the connection. */
  private static final Attributes.Key<IntFunction<DataFrameWriter>> WRITERS =
      Attributes.Key.create("frame writers");

  private static final Context.Key<DataFrameWriter> OF_CALL = Context.key("frames");

  /** Prepares a connection, on its thread and before its first call. Returns its new attributes. */
  static Attributes prepare(ChannelHandlerContext context, Attributes transport) {
    Http2ConnectionDecoder decoder = ((Http2ConnectionHandler) context.handler()).decoder();
    decoder.frameListener(new StreamIdListener(decoder.frameListener()));
    SocketWriter socket = new SocketWriter(context);
    return transport.toBuilder()
        .set(WRITERS, stream -> new DataFrameWriter(context, socket, stream))
        .build();
  }

  /** Returns the writer of the current call; empty on a server without this interceptor. */
  static Optional<DataFrameWriter> ofCall() {
    return Optional.ofNullable(OF_CALL.get());
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    IntFunction<DataFrameWriter> writers = call.getAttributes().get(WRITERS);
    if (writers == null) {
      call.close(Status.UNAVAILABLE.withDescription("the connection has closed"), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    DataFrameWriter writer = writers.apply(Integer.parseInt(headers.get(STREAM_ID)));
    return Contexts.interceptCall(
        Context.current().withValue(OF_CALL, writer), call, headers, next);
  }

  private static final class StreamIdListener extends Http2FrameListenerDecorator {
    private static final AsciiString NAME = AsciiString.of(STREAM_ID.name());

    StreamIdListener(Http2FrameListener grpc) {
      super(grpc);
    }

    @Override
    public void onHeadersRead(
        ChannelHandlerContext context,
        int stream,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean exclusive,
        int padding,
        boolean isLast)
        throws Http2Exception {
      headers.setLong(NAME, stream); // replaces what the caller may have sent
      super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, isLast);
    }
  }
}
