// A preloaded library that adds the seconds in the file $CLOCK_SHIFT to a process's wall clock.
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile long *shift;

__attribute__((constructor)) static void map_shift(void) {
  shift = mmap(NULL, sizeof *shift, PROT_READ, MAP_SHARED, open(getenv("CLOCK_SHIFT"), O_RDONLY), 0);
}

int clock_gettime(clockid_t id, struct timespec *time) {
  int status = syscall(SYS_clock_gettime, id, time);
  if (status == 0 && id == CLOCK_REALTIME && shift != NULL) {
    time->tv_sec += *shift;
  }
  return status;
}
