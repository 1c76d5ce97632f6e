package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.encoding.StreamEncoderFactories;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.encoding.EncodingService;
import java.util.List;

/**
 * Compresses responses with gzip if the client accepts it. Event streams are excluded, because the
 * compressor would buffer their events.
 */
public final class Compression {

  private static final List<MediaType> COMPRESSIBLE_TYPES =
      List.of(
          MediaType.JSON,
          MediaType.HTML_UTF_8.withoutParameters(),
          MediaType.JAVASCRIPT_UTF_8.withoutParameters(),
          MediaType.CSS_UTF_8.withoutParameters(),
          MediaType.SVG_UTF_8.withoutParameters());

  private Compression() {}

  public static HttpService of(HttpService service) {
    return EncodingService.builder()
        .encoderFactories(StreamEncoderFactories.GZIP)
        .encodableContentTypes(type -> COMPRESSIBLE_TYPES.contains(type.withoutParameters()))
        .newDecorator()
        .apply(service);
  }
}
