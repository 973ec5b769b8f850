// The state that the files of the library share. A file uses only those in lower layers:
//
//   9 exports
//   8 orders
//   7 handles
//   6 link
//   5 answers
//   4 locks
//   3 calls
//   2 dial events guard table terms
//   1 json system
//
// One mutex guards all state: see `enter`. A function needs it, unless its header says otherwise.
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
  pthread_t thread;
  // The second: another thread has ended the wait, and this one has yet to wake.
  bool is_done, is_waking;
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
  int waking_count;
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
