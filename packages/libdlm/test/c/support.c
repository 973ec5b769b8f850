#include "support.h"
#include <poll.h>

static struct {
  const char *name;
  void (*run)(char **arguments);
  bool is_case;
} entries[100];
static int entry_count;
static char name_of_case[DLM_LOCKSPACE_LEN];

void enlist(const char *name, void (*run)(char **arguments), bool is_case) {
  entries[entry_count].name = name;
  entries[entry_count].run = run;
  entries[entry_count++].is_case = is_case;
}

void same(long found, long expected, const char *text, const char *file, int line) {
  if (found == expected) return;
  fprintf(stderr, "%s:%d: %s is %ld, not %ld (errno %d)\n", file, line, text, found, expected,
          errno);
  _exit(1);
}

bool is_threaded(void) { return dlm_ls_pthread_init; }

const char *own_name(void) { return name_of_case; }

dlm_lshandle_t new_space(void) {
  dlm_lshandle_t space = dlm_create_lockspace(own_name(), 0600);
  CHECK(space);
  if (is_threaded()) SAME(dlm_ls_pthread_init(space), 0);
  return space;
}

void pump(dlm_lshandle_t space) {
  struct pollfd ready = {is_threaded() ? -1 : dlm_ls_get_fd(space), POLLIN, 0};
  if (poll(&ready, 1, 1) == 1) SAME(dlm_dispatch(ready.fd), 0);
}

void count_completion(void *probe) { ((struct probe *)probe)->completions++; }

void count_notice(void *probe) { ((struct probe *)probe)->notices++; }

int begin_lock(struct probe *probe, const char *name, int mode, uint32_t flags) {
  probe->block.sb_lvbptr = probe->value;
  return dlm_ls_lock(probe->space, mode, &probe->block, name ? flags : flags | LKF_CONVERT, name,
                     name ? strlen(name) : 0, 0, count_completion, probe, count_notice, NULL);
}

int begin_unlock(struct probe *probe, uint32_t flags) {
  return dlm_ls_unlock(probe->space, probe->block.sb_lkid, flags, &probe->block, NULL);
}

int next_status(struct probe *probe) {
  AWAIT(probe->space, probe->completions > probe->seen);
  SAME(probe->completions, ++probe->seen);
  return probe->block.sb_status;
}

int lock(struct probe *probe, const char *name, int mode, uint32_t flags) {
  probe->block.sb_lvbptr = probe->value;
  probe->block.sb_status = -1;
  int result = dlm_ls_lock_wait(probe->space, mode, &probe->block, flags, name,
                                name ? strlen(name) : 0, 0, probe, count_notice, NULL);
  return result ? errno : probe->block.sb_status;
}

int convert(struct probe *probe, int mode, uint32_t flags) {
  return lock(probe, NULL, mode, flags | LKF_CONVERT);
}

int unlock(struct probe *probe, uint32_t flags) {
  int result = dlm_ls_unlock_wait(probe->space, probe->block.sb_lkid, flags, &probe->block);
  return result ? errno : probe->block.sb_status;
}

bool is_free(dlm_lshandle_t space, const char *name, int mode) {
  struct probe rival = {.space = space};
  int status = lock(&rival, name, mode, LKF_NOQUEUE | LKF_NOORDER);
  SAME(status ? status : unlock(&rival, 0), status ? EAGAIN : EUNLOCK);
  return !status;
}

void tell(const char *word) {
  puts(word);
  fflush(stdout);
}

void await_line(void) {
  char byte;
  do SAME(read(STDIN_FILENO, &byte, 1), 1);
  while (byte != '\n');
}

int main(int count, char **argv) {
  int played = 0;
  for (int at = 0; at < entry_count; at++) {
    if (count > 1 ? strcmp(argv[1], entries[at].name) : !entries[at].is_case) continue;
    snprintf(name_of_case, sizeof name_of_case, "case-%d-%d", getpid(), at);
    if (count == 1) tell(entries[at].name);
    entries[at].run(argv + (count > 1 ? 2 : 1));
    played++;
  }
  return played ? 0 : 2;
}
