/*
 * Sends unary gRPC calls without TLS, one at a time on each connection. It costs about as little
 * per call as redis-benchmark, whereas a Java client would cost more than the server.
 *
 * usage: grpc-calls ADDRESS PORT METHOD MESSAGES CONNECTIONS SECONDS [ID_FIELD]
 *
 * MESSAGES is a file of requests, each after its length as 4 bytes in network order. They are sent
 * in a cycle. ID_FIELD is the number of a field that gets 16 random bytes in each request.
 * It prints the successful calls per second, their p99 in milliseconds, and the failed calls.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

enum { MAX_FILE = 64 << 20, MAX_REQUEST = 16000, MAX_CALLS = 16 << 20, BUFFER = 64 << 10 };
enum { PREFIX = 5, ID_BYTES = 16, TIMEOUT_MILLIS = 30000 };

typedef struct {
  int socket;
  nghttp2_session *session;
  double started;
  bool in_flight, succeeded;
  size_t size;
  uint8_t request[MAX_REQUEST];
} Connection;

static const char *method;
static int id_field;
static uint8_t messages[MAX_FILE];
static size_t messages_size, next_message;
static float latencies[MAX_CALLS];
static long succeeded, failed, in_flight;

static double seconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

/* Protobuf merges concatenated messages, so the id can follow the other fields. */
static void prepare_request(Connection *c) {
  uint32_t size;
  memcpy(&size, messages + next_message, 4);
  size = ntohl(size);
  if (size > MAX_REQUEST - PREFIX - 2 - ID_BYTES) errx(1, "a request is too large");
  uint8_t *end = mempcpy(c->request + PREFIX, messages + next_message + 4, size);
  next_message = (next_message + 4 + size) % messages_size;
  if (id_field) {
    *end++ = id_field << 3 | 2;
    *end++ = ID_BYTES;
    if (getrandom(end, ID_BYTES, 0) != ID_BYTES) err(1, "getrandom");
    end += ID_BYTES;
  }
  c->size = end - c->request;
  size = htonl(c->size - PREFIX);
  memcpy(c->request + 1, &size, 4);
}

static ssize_t read_request(nghttp2_session *session, int32_t stream, uint8_t *buffer, size_t room,
                            uint32_t *flags, nghttp2_data_source *source, void *connection) {
  Connection *c = connection;
  size_t offset = source->fd, part = c->size - offset < room ? c->size - offset : room;
  memcpy(buffer, c->request + offset, part);
  source->fd += part;
  if (offset + part == c->size) *flags |= NGHTTP2_DATA_FLAG_EOF;
  return part;
}

static nghttp2_nv header(const char *name, const char *value) {
  return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), 0};
}

static void start_call(Connection *c) {
  nghttp2_nv headers[] = {header(":method", "POST"),
                          header(":scheme", "http"),
                          header(":path", method),
                          header(":authority", "localhost"),
                          header("content-type", "application/grpc"),
                          header("te", "trailers")};
  prepare_request(c);
  nghttp2_data_provider body = {.source.fd = 0, .read_callback = read_request};
  if (nghttp2_submit_request(c->session, NULL, headers, 6, &body, NULL) < 0) {
    errx(1, "cannot start a call");
  }
  c->started = seconds();
  c->in_flight = true;
  c->succeeded = false;
  in_flight++;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_size, const uint8_t *value, size_t value_size, uint8_t flags,
                     void *connection) {
  if (!strcmp((char *)name, "grpc-status")) {
    ((Connection *)connection)->succeeded = !strcmp((char *)value, "0");
  }
  return 0;
}

static int on_end(nghttp2_session *session, int32_t stream, uint32_t error, void *connection) {
  Connection *c = connection;
  if (!c->succeeded) {
    failed++;
  } else if (succeeded < MAX_CALLS) {
    latencies[succeeded++] = seconds() - c->started;
  } else {
    errx(1, "too many calls; use fewer seconds");
  }
  c->in_flight = false;
  in_flight--;
  return 0;
}

/* Writes all pending frames with one system call, as a gRPC library does. */
static void flush(Connection *c) {
  static uint8_t output[BUFFER];
  ssize_t size = 0, part;
  for (const uint8_t *frame; (part = nghttp2_session_mem_send(c->session, &frame)) > 0;) {
    memcpy(output + size, frame, part);
    size += part;
  }
  if (part < 0 || (size > 0 && write(c->socket, output, size) != size)) errx(1, "cannot send");
}

static void receive(Connection *c) {
  static uint8_t input[BUFFER];
  ssize_t size = read(c->socket, input, BUFFER);
  if (size <= 0 || nghttp2_session_mem_recv(c->session, input, size) < 0) {
    errx(1, "the server has closed a connection");
  }
}

static Connection *connect_to(const char *host, int port) {
  Connection *c = calloc(1, sizeof *c);
  struct sockaddr_in address = {AF_INET, htons(port), {inet_addr(host)}};
  c->socket = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(c->socket, (struct sockaddr *)&address, sizeof address)) err(1, "%s", host);
  setsockopt(c->socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  nghttp2_session_callbacks *callbacks;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_end);
  nghttp2_session_client_new(&c->session, callbacks, c);
  nghttp2_submit_settings(c->session, NGHTTP2_FLAG_NONE, NULL, 0);
  return c;
}

static int compare(const void *one, const void *other) {
  return (*(float *)one > *(float *)other) - (*(float *)one < *(float *)other);
}

int main(int argc, char **argv) {
  if (argc < 7) errx(2, "usage: ADDRESS PORT METHOD MESSAGES CONNECTIONS SECONDS [ID_FIELD]");
  method = argv[3];
  id_field = argc > 7 ? atoi(argv[7]) : 0;
  FILE *file = fopen(argv[4], "rb");
  if (!file || !(messages_size = fread(messages, 1, MAX_FILE, file))) err(1, "%s", argv[4]);

  int events = epoll_create1(0);
  double start = seconds(), end = start + atof(argv[6]);
  for (int i = 0; i < atoi(argv[5]); i++) {
    Connection *c = connect_to(argv[1], atoi(argv[2]));
    epoll_ctl(events, EPOLL_CTL_ADD, c->socket, &(struct epoll_event){EPOLLIN, {.ptr = c}});
    start_call(c);
    flush(c);
  }
  while (in_flight > 0) {
    struct epoll_event ready[64];
    int count = epoll_wait(events, ready, 64, TIMEOUT_MILLIS);
    if (count == 0) errx(1, "the server does not respond");
    for (int i = 0; i < count; i++) {
      Connection *c = ready[i].data.ptr;
      receive(c);
      if (!c->in_flight && seconds() < end) start_call(c);
      flush(c);
    }
  }

  double elapsed = seconds() - start;
  qsort(latencies, succeeded, sizeof *latencies, compare);
  printf("%f %f %ld\n", succeeded / elapsed, 1000 * latencies[succeeded * 99 / 100], failed);
}
