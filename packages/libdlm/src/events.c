// The callbacks that are due, and the threads that wait for a call.
#include "events.h"
#include "system.h"
#include <sys/eventfd.h>
#include <time.h>

struct event {
  TAILQ_ENTRY(event) link;
  int64_t number;
  uint32_t id;
  bool is_completion;
  struct result result;
  // Both may be NULL.
  struct status_block *block;
  callback function;
  void *argument;
};

// The descriptor is readable while the queue is not empty.
static struct event *add_event(struct handle *h, const struct lock *lock) {
  struct event *event = allocate(sizeof *event);
  event->number = ++h->last_event;
  event->id = lock->id;
  if (TAILQ_EMPTY(&h->events) && h->event_fd >= 0) eventfd_write(h->event_fd, 1);
  TAILQ_INSERT_TAIL(&h->events, event, link);
  announce_change();
  return event;
}

static void take_event(struct handle *h, struct event *event) {
  eventfd_t count;
  TAILQ_REMOVE(&h->events, event, link);
  if (TAILQ_EMPTY(&h->events) && h->event_fd >= 0) eventfd_read(h->event_fd, &count);
  free(event);
}

void add_completion(struct handle *h, const struct lock *lock, const struct result *result) {
  struct event *event = add_event(h, lock);
  event->is_completion = true;
  event->result = *result;
  event->block = lock->block;
  event->function = lock->completed;
  event->argument = lock->completed_argument;
}

// Repeats the last status of the lock for a waiter, without a callback.
void add_echo(struct handle *h, const struct lock *lock) {
  struct event *event = add_event(h, lock);
  event->is_completion = true;
  event->result = (struct result){.status = lock->last_status, .flags = lock->last_flags};
}

void add_notice(struct handle *h, const struct lock *lock) {
  struct event *event = add_event(h, lock);
  event->function = lock->blocking;
  event->argument = lock->blocking_argument;
}

// Also ends the waits for these events.
void drop_events(struct handle *h) {
  while (!TAILQ_EMPTY(&h->events)) take_event(h, TAILQ_FIRST(&h->events));
  while (!LIST_EMPTY(&h->waiters)) end_waits(h, LIST_FIRST(&h->waiters)->id, ENOTCONN, 0);
}

int open_event_fd(struct handle *h) {
  if (h->event_fd < 0)
    h->event_fd = above_stdio(eventfd(!TAILQ_EMPTY(&h->events), EFD_CLOEXEC | EFD_NONBLOCK));
  return h->event_fd < 0 ? errno : 0;
}

void add_waiter(struct handle *h, struct waiter *waiter, uint32_t id) {
  waiter->id = id;
  waiter->thread = pthread_self();
  waiter->after = h->last_event;
  LIST_INSERT_HEAD(&h->waiters, waiter, link);
}

static void end_wait(struct waiter *waiter, int status) {
  LIST_REMOVE(waiter, link);
  waiter->is_done = true;
  waiter->status = status;
  announce_change();
}

// Ends the waits for that id at once, without an event.
void end_waits(struct handle *h, uint32_t id, int status, int64_t count) {
  for (struct waiter *waiter = LIST_FIRST(&h->waiters), *next; waiter; waiter = next) {
    next = LIST_NEXT(waiter, link);
    if (waiter->id != id) continue;
    if (waiter->block) waiter->block->status = status;
    waiter->count = count;
    end_wait(waiter, status);
  }
}

static bool is_for(const struct event *event, const struct waiter *waiter) {
  return event->is_completion && event->id == waiter->id && event->number > waiter->after;
}

static void fill(struct status_block *block, const struct event *event) {
  if (!block) return;
  if (event->result.has_value && block->value)
    memcpy(block->value, event->result.value, VALUE_BYTES);
  block->id = event->id;
  block->flags = event->result.flags;
  block->status = event->result.status;
}

static struct event *first_event(const struct handle *h, uint32_t only_id) {
  struct event *first = TAILQ_FIRST(&h->events);
  while (first && only_id && first->id != only_id) first = TAILQ_NEXT(first, link);
  return first;
}

// A call that waits must return its grant before a later blocking callback runs. The last pause
// lets its thread go on first. There is a limit, because that thread may be in a callback itself.
static void let_waiters_return(struct handle *h) {
  for (int left = 1000; left > 0; left--) {
    if (!h->waking_count) left = 1;
    leave();
    nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    enter();
  }
}

// Runs the first event, or the first of one lock. Gives up the mutex during the callback.
bool dispatch_one(struct handle *h, uint32_t only_id) {
  struct event *first = first_event(h, only_id);
  if (first && !first->is_completion && h->waking_count) {
    let_waiters_return(h);
    first = first_event(h, only_id);
    // The caller must not sleep, because it may have missed a change meanwhile.
    if (!first || h->is_closing) return true;
  }
  if (!first || h->is_closing) return false;
  const struct event event = *first;
  take_event(h, first);
  fill(event.block, &event);
  for (struct waiter *waiter = LIST_FIRST(&h->waiters); waiter; waiter = LIST_NEXT(waiter, link))
    if (is_for(&event, waiter)) fill(waiter->block, &event);
  if (event.function) {
    leave();
    event.function(event.argument);
    enter();
  }
  for (struct waiter *waiter = LIST_FIRST(&h->waiters), *next; waiter; waiter = next) {
    next = LIST_NEXT(waiter, link);
    if (!is_for(&event, waiter)) continue;
    waiter->is_waking = !pthread_equal(waiter->thread, pthread_self());
    h->waking_count += waiter->is_waking;
    end_wait(waiter, event.result.status);
  }
  return true;
}

bool is_dispatcher(const struct handle *h) {
  return h->has_dispatcher && pthread_equal(h->dispatcher, pthread_self());
}

// In libdlm_lt and in the dispatcher, a waiter runs all callbacks meanwhile. In libdlm without a
// dispatcher it runs only those of its lock, because the others belong to the thread that polls.
static bool helps(struct handle *h, const struct waiter *waiter) {
  if (!waiter->block) return false;
  if (!THREADED || is_dispatcher(h)) return dispatch_one(h, 0);
  return !h->has_dispatcher && dispatch_one(h, waiter->id);
}

// Returns the status of the call. Gives up the mutex meanwhile.
int await_end(struct handle *h, struct waiter *waiter) {
  while (!waiter->is_done)
    if (!helps(h, waiter)) await_change();
  if (waiter->is_waking && h->waking_count) h->waking_count--;
  return waiter->status;
}
