package org.tallyring.benchmarks.figures;

import java.io.IOException;
import java.time.Duration;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.redis.RedisServer;

/** A load on Tallyring, and its counterpart on Redis. */
interface Load {

  /** The keys that each system holds. */
  int KEYS = 1_000_000;

  /** The exponent of their Zipf distribution. */
  double SKEW = 1;

  /** Not measured, because each sample starts a new client. */
  Duration LEAD_IN = Duration.ofSeconds(1);

  Sample onTallyring(Endpoint server, Duration length) throws IOException, InterruptedException;

  Sample onRedis(RedisServer server, Duration length) throws IOException, InterruptedException;
}
