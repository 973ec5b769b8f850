// Holds a lock, and says so until the library kills the process.
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>

// This header needs the types above.
#include <libdlm.h>

int main(int count, char **words) {
  const char *name = words[count - 1];
  struct dlm_lksb block = {0};
  dlm_lshandle_t space = dlm_create_lockspace(words[1], 0600);
  if (!space) return 1;
  int failed = dlm_ls_lock_wait(space, LKM_EXMODE, &block, 0, name, strlen(name), 0, 0, 0, 0);
  if (failed || block.sb_status) return 1;
  for (struct timespec at;; usleep(50000)) {
    clock_gettime(CLOCK_REALTIME, &at);
    dprintf(1, "held %s %lld\n", name, at.tv_sec * 1000LL + at.tv_nsec / 1000000);
  }
}
