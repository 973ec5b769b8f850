// Programs that library.test.ts kills, stops and robs. Each takes the name of a lock.
#include "support.h"
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

static dlm_lshandle_t shared_space(void) {
  dlm_lshandle_t space = dlm_create_lockspace("roles", 0600);
  CHECK(space);
  return space;
}

// Takes orders in lines: the first letter counts.
static void obey(struct probe *probe, const char *name, char order) {
  uint64_t centiseconds = 5;
  char answer[32];
  int status = 0;
  if (order == 'l') status = lock(probe, name, EX, 0);
  if (order == 'n') status = lock(probe, name, NL, 0);
  if (order == 'p') status = lock(probe, name, EX, LKF_PERSISTENT);
  if (order == 'u') status = unlock(probe, 0) == EUNLOCK ? 0 : -1;
  if (order == 't') {
    dlm_ls_lockx(probe->space, EX, &probe->block, LKF_TIMEOUT | LKF_WAIT, name, strlen(name), 0,
                 NULL, NULL, NULL, NULL, &centiseconds);
    status = probe->block.sb_status;
  }
  if (order == 'c') status = dlm_close_lockspace(probe->space);
  if (order == 'e') execlp("sh", "sh", "-c", "echo 0; read line", NULL);
  // After `fill`, a write to standard error would block for ever.
  int full[2];
  if (order == 'f' && !pipe2(full, O_NONBLOCK)) {
    while (write(full[1], "x", 1) == 1) continue;
    CHECK(!fcntl(full[1], F_SETFL, 0) && dup2(full[1], STDERR_FILENO) > 0);
  }
  snprintf(answer, sizeof answer, "%d", status);
  tell(answer);
}

ROLE(holder) {
  struct probe probe = {.space = shared_space()};
  char line[32];
  while (fgets(line, sizeof line, stdin)) obey(&probe, arguments[0], line[0]);
}

// True when the process can run no more code: it is gone, or SIGKILL is on its way.
static bool is_ended(const char *pid) {
  char line[256], state = 'Z';
  unsigned long long pending = 0;
  snprintf(line, sizeof line, "/proc/%s/status", pid);
  FILE *file = fopen(line, "r");
  if (!file) return true;
  while (fgets(line, sizeof line, file))
    if (sscanf(line, "State: %c", &state) != 1) sscanf(line, "ShdPnd: %llx", &pending);
  fclose(file);
  return state == 'Z' || state == 'X' || pending >> (SIGKILL - 1) & 1;
}

// Waits for the lock, and looks at the process of its holder in the moment of the grant.
ROLE(rival) {
  struct probe probe = {.space = shared_space()};
  SAME(lock(&probe, arguments[0], EX, 0), 0);
  tell(is_ended(arguments[1]) ? "the holder is dead" : "the holder lives");
}

ROLE(opener) {
  dlm_lshandle_t space = dlm_create_lockspace("roles", 0600);
  tell(space ? "opened" : strerror(errno));
}

// The child has the handle and its descriptor, but not the lock. It outlives its parent.
ROLE(forker) {
  struct probe inherited = {.space = new_space()}, own = {.space = inherited.space};
  int fd = dlm_ls_get_fd(own.space);
  SAME(lock(&inherited, arguments[0], EX, 0), 0);
  pid_t parent = getpid();
  if (fork() > 0) {
    await_line();
    _exit(0);
  }
  SAME(unlock(&inherited, 0), ENOENT);
  SAME(dlm_ls_get_fd(own.space), fd);
  CHECK(!is_free(own.space, arguments[0], CR));
  SAME(begin_lock(&own, arguments[0], EX, 0), 0);
  tell("the child waits");
  SAME(next_status(&own), 0);
  AWAIT(own.space, getppid() != parent);
  tell("the child holds");
  _exit(0);
}

static atomic_int signals;

static void count_signal(__attribute__((unused)) int number) { signals++; }

static int count_fds(void) {
  int count = 0;
  DIR *folder = opendir("/proc/self/fd");
  CHECK(folder);
  while (readdir(folder)) count++;
  closedir(folder);
  return count;
}

// Without HOLDFAST_AGENT. The program must notice nothing of the agent that the library starts.
ROLE(undisturbed) {
  sigset_t blocked, after;
  int own_pipe[2];
  char byte;
  signal(SIGCHLD, count_signal);
  signal(SIGUSR1, count_signal);
  CHECK(!pipe2(own_pipe, O_NONBLOCK) && !close(STDIN_FILENO));
  int before = count_fds();
  struct probe probe = {.space = dlm_open_lockspace(own_name())};
  SAME(lock(&probe, arguments[0], EX, 0), 0);
  CHECK(dlm_ls_get_fd(probe.space) > STDERR_FILENO && fcntl(STDIN_FILENO, F_GETFD) < 0);
  // The agent has no copy of the pipe.
  CHECK(!close(own_pipe[1]) && read(own_pipe[0], &byte, 1) == 0);
  // The hidden thread takes no signal that the program has blocked.
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGUSR1);
  pthread_sigmask(SIG_BLOCK, &blocked, &after);
  CHECK(!sigismember(&after, SIGTERM) && !kill(getpid(), SIGUSR1));
  SAME(unlock(&probe, 0), EUNLOCK);
  SAME(sigwaitinfo(&blocked, NULL), SIGUSR1);
  FAILS(waitpid(-1, NULL, WNOHANG | __WALL), ECHILD);
  SAME(dlm_close_lockspace(probe.space), 0);
  SAME(count_fds(), before - 1);
  SAME(signals, 0);
}

ROLE(converter) {
  struct probe probe = {.space = new_space()};
  SAME(lock(&probe, "sideways", PR, 0), 0);
  SAME(convert(&probe, CW, 0), EDEADLK);
  tell("trusts PR");
}
