// The puppet for `holdfast certify`. It trusts each lock for as long as it lives.
#include <sys/types.h>

#include <errno.h>
#include <libdlm.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { LOCKS_MAX = 64 };

static struct named_lock {
  char name[DLM_RESNAME_MAXLEN + 1];
  struct dlm_lksb block;
  bool is_trusted;
} locks[LOCKS_MAX];
static int callback_fd = -1;

// The empty name finds a free place.
static struct named_lock *find(const char *name) {
  for (int at = 0; at < LOCKS_MAX; at++)
    if (!strcmp(locks[at].name, name)) return &locks[at];
  return NULL;
}

static void fail(struct named_lock *lock, int error) {
  printf("failed %s %s\n", lock->name, strerror(error));
  lock->name[0] = '\0';
}

static void completed(void *argument) {
  struct named_lock *lock = argument;
  int status = lock->block.sb_status;
  lock->is_trusted = status == 0;
  if (status == 0) {
    printf("granted %s -\n", lock->name);
  } else if (status == EUNLOCK) {
    printf("unlocked %s\n", lock->name);
    lock->name[0] = '\0';
  } else {
    fail(lock, status);
  }
}

static void take(const char *name) {
  struct named_lock *lock = find("");
  if (!lock) return;
  snprintf(lock->name, sizeof lock->name, "%.64s", name);
  callback_fd = dlm_get_fd();
  if (callback_fd < 0 ||
      dlm_lock(LKM_EXMODE, &lock->block, 0, name, strlen(name), 0, completed, lock, NULL, NULL))
    fail(lock, errno);
}

static void give(const char *name) {
  struct named_lock *lock = find(name);
  if (lock) lock->is_trusted = false;
  if (!lock || dlm_unlock(lock->block.sb_lkid, 0, &lock->block, NULL))
    printf("unlocked %s\n", name);
}

static void obey(const char *order) {
  if (!strncmp(order, "lock ", 5)) take(order + 5);
  if (!strncmp(order, "unlock ", 7)) give(order + 7);
  if (strcmp(order, "fork")) return;
  pid_t child = fork();
  if (child == 0) _exit(sleep(60));
  printf("forked %d\n", child);
}

static void tell_trust(void) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  long long ms = time.tv_sec * 1000LL + time.tv_nsec / 1000000;
  for (int at = 0; at < LOCKS_MAX; at++)
    if (locks[at].is_trusted) printf("trusted %s %lld\n", locks[at].name, ms);
}

int main(void) {
  setvbuf(stdin, NULL, _IONBF, 0);
  setvbuf(stdout, NULL, _IOLBF, 0);
  for (;;) {
    struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0}, {callback_fd, POLLIN, 0}};
    char order[256];
    poll(fds, 2, 10);
    if (fds[1].revents) dlm_dispatch(callback_fd);
    tell_trust();
    if (!fds[0].revents) continue;
    if (!fgets(order, sizeof order, stdin)) return 0;
    order[strcspn(order, "\n")] = '\0';
    obey(order);
  }
}
