// Finds an agent: at the socket in HOLDFAST_AGENT, or as a new process.
#include "dial.h"
#include "json.h"
#include "system.h"
#include <ctype.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/auxv.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

// Even with each byte escaped, the hello fits a line.
enum { TOKEN_BYTES_MAX = 2600, PROGRAM_BYTES_MAX = 64 };

// This is `clone`. ThreadSanitizer takes a call of the usual name for a fork.
extern int __clone(int (*run)(void *), void *stack, int flags, void *argument, ...);

static const char *variable(const char *name) {
  const char *value = secure_getenv(name);
  return value && *value ? value : NULL;
}

static char *copy_of(const char *text, size_t length) {
  return memcpy(allocate(length + 1), text, length);
}

static int keep_token(struct handle *h, const char *token, size_t length) {
  while (length > 0 && isspace((unsigned char)token[length - 1])) length--;
  if (length > TOKEN_BYTES_MAX) return E2BIG;
  h->token = copy_of(token, length);
  return 0;
}

// Runs in the program's thread, because `getenv` in the hidden one would race with `setenv`.
int read_settings(struct handle *h) {
  const char *path = variable("HOLDFAST_AGENT");
  // A child agent reads the token by itself.
  if (!path) return 0;
  h->agent_path = copy_of(path, strlen(path));
  const char *file = variable("HOLDFAST_ACCESS_TOKEN_FILE");
  const char *token = variable("HOLDFAST_ACCESS_TOKEN");
  if (!file && !token) {
    file = variable("HOLDFAST_CLIENT_TOKEN_FILE");
    token = variable("HOLDFAST_CLIENT_TOKEN");
  }
  if (!file) return token ? keep_token(h, token, strlen(token)) : 0;
  char bytes[2 * TOKEN_BYTES_MAX];
  int fd = open(file, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return EACCES;
  ssize_t length = read(fd, bytes, sizeof bytes);
  close(fd);
  return length > 0 ? keep_token(h, bytes, length) : EACCES;
}

void put_hello(const struct handle *h, struct text *text) {
  char name[PROGRAM_BYTES_MAX + 1];
  // By this suffix a node keeps Linux's rule: orphans end with their node, and touch no disk.
  snprintf(name, sizeof name, "%.55s (libdlm)", program_invocation_short_name);
  for (char *at = name; *at; at++)
    if (*at < ' ' || *at > '~') *at = '?';
  put_kind(text, "hello");
  put_number(text, "version", 1);
  put_text(text, "name", name);
  put_number(text, "pid", getpid());
  if (h->token) put_text(text, "token", h->token);
  put_end(text);
}

static int connect_to(const char *path, int *fd) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (strlen(path) >= sizeof address.sun_path) return ENAMETOOLONG;
  strcpy(address.sun_path, path);
  *fd = above_stdio(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  return *fd < 0 || connect(*fd, (struct sockaddr *)&address, sizeof address) ? errno : 0;
}

struct start {
  int fd, error;
};

// Of the program's descriptors the agent gets only standard error. It gets no signal mask.
static int spawn_agent(void *given) {
  struct start *start = given;
  char *argv[] = {"holdfast", "agent", NULL};
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, start->fd, STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, start->fd, STDOUT_FILENO);
#if __GLIBC__ > 2 || __GLIBC_MINOR__ >= 34
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
#endif
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  pid_t pid;
  start->error = posix_spawnp(&pid, argv[0], &actions, &attributes, argv, environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  // At an exit or a `kill`, valgrind would report the program's memory as this process's leaks.
  sigqueue(getpid(), SIGKILL, (union sigval){0});
  return 0;
}

// A short-lived process starts the agent, so that the program has no child to reap.
// That process ends without a signal, so neither SIGCHLD nor `wait` tells the program of it.
static int start_agent(int *fd) {
  int pair[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair)) return errno;
  *fd = above_stdio(pair[0]);
  struct start start = {.fd = above_stdio(pair[1])};
  if (start.fd < 0) return EMFILE;
  // This thread sleeps until that process has ended, so it can lend a part of its stack.
  _Alignas(64) char stack[128 * 1024];
  // valgrind accepts no other flags, and makes a fork of these. A failure then shows as a hang-up.
  int flags = CLONE_VM | CLONE_VFORK;
  pid_t between = *fd < 0 ? -1 : __clone(spawn_agent, stack + sizeof stack, flags, &start);
  if (between < 0) start.error = errno;
  if (between > 0) waitpid(between, NULL, __WCLONE);
  close(start.fd);
  return start.error;
}

// Sets the link's socket, which the caller closes also after a failure. EPERM is final.
int dial(struct handle *h, char *why, size_t size) {
  if (getpid() == 1) {
    snprintf(why, size, "process 1 cannot be ended when it loses a lock: run it under an init");
    return EPERM;
  }
  if (getauxval(AT_SECURE)) {
    snprintf(why, size, "a setuid program cannot trust its environment to name an agent");
    return EPERM;
  }
  const char *path = h->agent_path;
  int error = path ? connect_to(path, &h->link.socket) : start_agent(&h->link.socket);
  if (!error) return 0;
  if (path) {
    snprintf(why, size, "no agent at %s (%s): start `holdfast agent --socket` there", path,
             strerror(error));
  } else {
    snprintf(why, size, "cannot start `holdfast agent` (%s): put it on the PATH", strerror(error));
  }
  return ENOTCONN;
}
