// A preloaded library that delays each fsync by the milliseconds in the file $FSYNC_DELAY.
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static long delay_millis(void) {
  long millis = 0;
  FILE *file = fopen(getenv("FSYNC_DELAY"), "r");
  if (file != NULL) {
    if (fscanf(file, "%ld", &millis) != 1) {
      millis = 0;
    }
    fclose(file);
  }
  return millis;
}

// Reads the file repeatedly, so that a repair also ends the calls that are waiting.
static void stall(void) {
  for (long waited = 0; waited < delay_millis(); waited += 50) {
    usleep(50 * 1000);
  }
}

int fsync(int descriptor) {
  stall();
  return syscall(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
  stall();
  return syscall(SYS_fdatasync, descriptor);
}
