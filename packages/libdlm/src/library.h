// What the files of the library share.
//
//   exports -> orders -> calls -> link <-> agent
//   exports <- events <- answers <- link
//
// One mutex guards all state: see `enter`. Each function below needs it, unless it says otherwise.
// A function that can fail returns 0 or a number of errno.h. Times are in ms, by `now`.
#pragma once
#include "abi.h"
#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#define NEVER INT64_MAX

enum { TEXT_BYTES = 16384, INPUT_BYTES = 65536, BUCKETS = 4096 };

struct text {
  size_t length;
  char bytes[TEXT_BYTES];
};

// A question names no lock. Nobody waits for the answer to an aside.
enum purpose { REQUEST, CONVERSION, ADOPTION, UNLOCK, QUESTION, ASIDE };

// A call to the agent, until its completion.
struct call {
  TAILQ_ENTRY(call) link;
  int64_t number;
  enum purpose purpose;
  uint32_t id;
  bool is_sent;
  int64_t due;
  char line[];
};

struct lock {
  LIST_ENTRY(lock) link;
  uint32_t id;
  int mode;
  // The open request, conversion or adoption, and what it asks for.
  struct call *call;
  int wanted;
  uint32_t flags;
  // The status that the open call gets if the cancel ends it. 0 without a cancel.
  int cancel_status;
  int last_status;
  char last_flags;
  bool is_unlocking;
  // The lock blocks another call, but had no blocking callback to notify.
  bool has_missed_notice;
  struct status_block *block;
  callback completed, blocking;
  void *completed_argument, *blocking_argument;
};

// How a call has ended.
struct result {
  int status;
  char flags;
  bool has_value;
  char value[VALUE_BYTES];
};

// A thread that waits in a call of the library. It lives on that thread's stack.
struct waiter {
  LIST_ENTRY(waiter) link;
  uint32_t id;
  // Only later events than this one end the wait.
  int64_t after;
  struct status_block *block;
  bool is_done;
  int status;
  int64_t count;
};

// The connection to the agent, and the hidden thread that serves it.
struct link {
  bool has_thread, is_greeted, was_greeted;
  pthread_t thread;
  int socket, wake_fd, failures;
  int64_t opened_at, pinged_at, retry_at, wakes_at, leaves_at, recall;
  struct text output;
  size_t input_length;
  char input[INPUT_BYTES];
};

// The timer that ends the process before it loses a lock.
struct guard {
  timer_t timer;
  int64_t deadline, fires_at;
  size_t held;
};

TAILQ_HEAD(calls, call);
TAILQ_HEAD(events, event);
LIST_HEAD(locks, lock);
LIST_HEAD(waiters, waiter);
LIST_HEAD(handles, handle);

// An open lockspace.
struct handle {
  LIST_ENTRY(handle) in_all;
  char space[NAME_BYTES_MAX + 1];
  // NULL when the handle starts its own agent.
  char *agent_path, *token;
  int users;
  bool is_closing;
  struct link link;
  struct guard guard;
  struct locks locks[BUCKETS];
  uint32_t last_id;
  // Requests may wait for ever, so the other calls have their own queue, and pass them.
  struct calls requests, others, sent;
  int sent_count;
  int64_t last_call, next_due;
  struct events events;
  struct waiters waiters;
  int64_t last_event;
  int event_fd;
  bool wants_dispatcher, has_dispatcher;
  pthread_t dispatcher;
};

// What a program asks of a lock.
struct order {
  uint32_t mode, flags;
  struct status_block *block;
  const void *name;
  unsigned name_length;
  callback completed, blocking;
  void *argument;
  const uint64_t *centiseconds;
};

// system.c: needs no mutex, except for `leave` and the two about changes.
void enter(void);
void leave(void);
void await_change(void);
void announce_change(void);
void forget_sleepers(void);
int64_t now(void);
int above_stdio(int fd);
void *allocate(size_t bytes);
__attribute__((format(printf, 1, 2))) void say(const char *format, ...);
_Noreturn void end_process(void);

// json.c: needs no mutex.
void put_kind(struct text *text, const char *kind);
void put_number(struct text *text, const char *key, int64_t number);
void put_text(struct text *text, const char *key, const char *value);
void put_hex(struct text *text, const char *key, const void *bytes, size_t length);
void put_flag(struct text *text, const char *key, bool value);
void put_end(struct text *text);
bool has_text(const char *line, const char *key, const char *value);
bool has_flag(const char *line, const char *key, bool value);
int64_t number_in(const char *line, const char *key);
void text_in(const char *line, const char *key, char *text, size_t size);
void hex_in(const char *line, const char *key, char *bytes, size_t size);

// dial.c
int read_settings(struct handle *h);
int dial(struct handle *h, char *why, size_t size);
void put_hello(const struct handle *h, struct text *text);

// guard.c
int guard_start(struct handle *h);
bool guard_covers(const struct handle *h);
int64_t guard_due(const struct handle *h);
void guard_move(struct handle *h, int64_t deadline);
void guard_hold(struct handle *h);
void guard_release(struct handle *h);
void guard_check(struct handle *h);
_Noreturn void guard_lose(struct handle *h, const char *why);

// link.c
void link_reset(struct handle *h);
int link_start(struct handle *h);
void link_send(struct handle *h);
void link_stop(struct handle *h);

// calls.c
void begin_call(struct handle *h, struct text *line, const char *kind, uint32_t id);
struct call *add_call(struct handle *h, struct text *line, enum purpose purpose, uint32_t id);
void add_aside(struct handle *h, const char *kind, uint32_t id, const char *flag);
void begin_count(struct handle *h, struct text *line, const char *change);
void write_calls(struct handle *h);
bool has_calls(const struct handle *h);
bool is_unlocking(const struct handle *h);
struct call *sent_call(const struct handle *h, int64_t number);
void drop_call(struct handle *h, struct call *call);
void drop_calls(struct handle *h, struct calls *calls);

// locks.c
extern const char *const mode_names[EX + 1];
uint32_t new_id(struct handle *h);
struct lock *add_lock(struct handle *h);
struct lock *find_lock(const struct handle *h, uint32_t id);
bool is_held(const struct lock *lock);
void forget_lock(struct handle *h, struct lock *lock);
void forget_locks(struct handle *h, bool also_unlock);
void complete(struct handle *h, struct lock *lock, struct result result);

// answers.c
bool on_completion(struct handle *h, const char *line);
void on_blocking(struct handle *h, const char *line);
void on_lost(struct handle *h, const char *line, const char *why);
void expire_calls(struct handle *h);
void settle_calls(struct handle *h, int failure);

// orders.c: `status` gets the status of a call that has waited.
int order_lock(struct handle *h, const struct order *order, int *status);
int order_unlock(struct handle *h, uint32_t id, const struct order *order, int *status);
int order_victim(struct handle *h, uint32_t id);
void cancel_call(struct handle *h, struct lock *lock, int status);

// terms.c: needs no mutex.
bool is_wrong(const struct order *order);
bool never_waits(int from, int to);
bool reads_value(int from, int to);
void put_terms(struct text *line, int from, const struct order *order);
void put_last_value(struct text *line, const struct lock *lock, const struct order *order);

// events.c
void add_completion(struct handle *h, const struct lock *lock, const struct result *result);
void add_echo(struct handle *h, const struct lock *lock);
void add_notice(struct handle *h, const struct lock *lock);
void drop_events(struct handle *h);
int open_event_fd(struct handle *h);
bool dispatch_one(struct handle *h, uint32_t only_id);
void add_waiter(struct handle *h, struct waiter *waiter, uint32_t id);
void end_waits(struct handle *h, uint32_t id, int status, int64_t count);
int await_end(struct handle *h, struct waiter *waiter);
int start_dispatcher(struct handle *h);
void stop_dispatcher(struct handle *h);

// handles.c
enum opening { OPEN, CREATE, CREATE_NEW, OPEN_OR_CREATE };
extern struct handle *default_handle;
int open_handle(const char *space, enum opening opening, struct handle **opened);
int open_default(void);
void close_handle(struct handle *h);
int use_handle(const void *given, struct handle **h);
struct handle *use_handle_of_fd(int fd);
void unuse_handle(struct handle *h);
int wake_handle(struct handle *h);
int ask(struct handle *h, struct text *line, int64_t *count);
