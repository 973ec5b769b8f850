// What the cases share. They compile against Debian's header, and run on both libraries.
#pragma once
#include <sys/types.h>

#include <errno.h>
#include <libdlm.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// libdlm_lt lacks these.
#pragma weak dlm_pthread_init
#pragma weak dlm_ls_pthread_init
#pragma weak dlm_pthread_cleanup
#pragma weak lock_resource
#pragma weak unlock_resource

enum { NL, CR, CW, PR, PW, EX };

#define SAME(found, expected) same((found), (expected), #found, __FILE__, __LINE__)
#define CHECK(condition) SAME(!!(condition), 1)
#define FAILS(call, error) (SAME(call, -1), SAME(errno, error))
#define AWAIT(space, condition)                                                                    \
  while (!(condition)) pump(space)

// `cases` without arguments runs each CASE. `cases NAME ARGUMENT...` runs one CASE or one ROLE.
#define ENLIST(name, is_case)                                                                      \
  static void name(char **arguments);                                                              \
  __attribute__((constructor)) static void enlist_##name(void) { enlist(#name, name, is_case); }   \
  static void name(__attribute__((unused)) char **arguments)
#define CASE(name) ENLIST(name, true)
#define ROLE(name) ENLIST(name, false)

// A lock, and what its callbacks have seen.
struct probe {
  dlm_lshandle_t space;
  struct dlm_lksb block;
  char value[DLM_LVB_LEN];
  atomic_int completions, notices;
  int seen;
};

void enlist(const char *name, void (*run)(char **arguments), bool is_case);
void same(long found, long expected, const char *text, const char *file, int line);
bool is_threaded(void);
// A name that no other process or case has.
const char *own_name(void);
// A handle for the case's lockspace. In libdlm a thread runs its callbacks.
dlm_lshandle_t new_space(void);
// Lets callbacks run for a moment.
void pump(dlm_lshandle_t space);
void count_completion(void *probe);
void count_notice(void *probe);
// These two start a call, and return its result. A NULL name converts.
int begin_lock(struct probe *probe, const char *name, int mode, uint32_t flags);
int begin_unlock(struct probe *probe, uint32_t flags);
// Waits for the next completion, and returns its status.
int next_status(struct probe *probe);
// These return the status of the call, and use no completion function.
int lock(struct probe *probe, const char *name, int mode, uint32_t flags);
int convert(struct probe *probe, int mode, uint32_t flags);
int unlock(struct probe *probe, uint32_t flags);
// True when another lock could have that mode now.
bool is_free(dlm_lshandle_t space, const char *name, int mode);
// Writes a line for the test, or waits for one of it.
void tell(const char *word);
void await_line(void);
