// Opens and closes handles with their threads, and takes their locks from a forked child.
#include "handles.h"
#include "calls.h"
#include "dial.h"
#include "events.h"
#include "link.h"
#include "locks.h"
#include "system.h"
#include "table.h"
#include <fcntl.h>

struct handle *default_handle;
static struct handles handles;
static bool is_opening_default;

// The child gets a new descriptor with the same number, so that it reads no event of its parent.
static void renew_event_fd(struct handle *h, int number) {
  if (number < 0 || open_event_fd(h)) return;
  if (h->event_fd == number || dup3(h->event_fd, number, O_CLOEXEC) < 0) return;
  close(h->event_fd);
  h->event_fd = number;
}

// The child closes its copy of the connection, so that the parent's death frees the locks at once.
// It keeps the handle, and its next call connects anew.
static void after_fork_in_child(void) {
  forget_sleepers();
  is_opening_default = false;
  for (struct handle *h = LIST_FIRST(&handles); h; h = LIST_NEXT(h, in_all)) {
    int event_fd = h->event_fd;
    h->event_fd = -1;
    link_reset(h);
    forget_locks(h, false);
    drop_calls(h, &h->sent);
    drop_calls(h, &h->others);
    drop_events(h);
    h->waking_count = 0;
    renew_event_fd(h, event_fd);
    h->has_dispatcher = h->has_dispatcher && pthread_equal(h->dispatcher, pthread_self());
  }
  leave();
}

__attribute__((constructor)) static void watch_forks(void) {
  pthread_atfork(enter, leave, after_fork_in_child);
}

static void *dispatch_all(void *given) {
  struct handle *h = given;
  enter();
  while (!h->is_closing)
    if (!dispatch_one(h, 0)) await_change();
  unuse_handle(h);
  leave();
  return NULL;
}

int start_dispatcher(struct handle *h) {
  if (h->has_dispatcher) return EEXIST;
  int error = pthread_create(&h->dispatcher, NULL, dispatch_all, h);
  if (error) return error;
  h->wants_dispatcher = h->has_dispatcher = true;
  h->users++;
  return 0;
}

// For a handle that is closing. Waits for a callback that still runs, unless that is the caller.
static void stop_dispatcher(struct handle *h) {
  if (!h->has_dispatcher) return;
  pthread_t thread = h->dispatcher;
  if (is_dispatcher(h)) {
    pthread_detach(thread);
    return;
  }
  announce_change();
  leave();
  pthread_join(thread, NULL);
  enter();
}

// Starts the threads that a new handle lacks, or one in a forked child.
int wake_handle(struct handle *h) {
  int error = link_start(h);
  return !error && h->wants_dispatcher && !h->has_dispatcher ? start_dispatcher(h) : error;
}

// Makes a call that names no lock, and waits for its end. Gives up the mutex meanwhile.
int ask(struct handle *h, struct text *line, int64_t *count) {
  int error = wake_handle(h);
  if (error) return error;
  struct waiter waiter = {0};
  add_waiter(h, &waiter, new_id(h));
  add_call(h, line, QUESTION, waiter.id);
  link_send(h);
  error = await_end(h, &waiter);
  if (count) *count = waiter.count;
  return error;
}

// As the kernel does, the agent counts how often each lockspace was created on its machine.
static int join(struct handle *h, enum opening opening) {
  struct text line;
  int64_t before = 0;
  begin_count(h, &line, opening == OPEN ? NULL : opening == CREATE ? "up" : "first");
  int error = ask(h, &line, &before);
  if (error) return error;
  if (opening == CREATE_NEW && before > 0) return EEXIST;
  // An agent that serves only this handle cannot know what other programs have created.
  return opening == OPEN && before == 0 && h->agent_path ? ENOENT : 0;
}

int open_handle(const char *space, enum opening opening, struct handle **opened) {
  if (!space || !*space || strlen(space) > NAME_BYTES_MAX) return EINVAL;
  struct handle *h = allocate(sizeof *h);
  strcpy(h->space, space);
  h->users = 1;
  h->event_fd = h->link.socket = -1;
  TAILQ_INIT(&h->requests);
  TAILQ_INIT(&h->others);
  TAILQ_INIT(&h->sent);
  TAILQ_INIT(&h->events);
  link_reset(h);
  LIST_INSERT_HEAD(&handles, h, in_all);
  int error = read_settings(h);
  if (!error) error = join(h, opening);
  if (error) close_handle(h);
  if (!error) *opened = h;
  return error;
}

int open_default(void) {
  while (is_opening_default) await_change();
  if (default_handle) return 0;
  is_opening_default = true;
  int error = open_handle("default", OPEN_OR_CREATE, &default_handle);
  is_opening_default = false;
  announce_change();
  return error;
}

// The agent frees the locks, except the persistent ones. Gives up the mutex meanwhile.
void close_handle(struct handle *h) {
  if (h->is_closing) return;
  h->is_closing = true;
  if (default_handle == h) default_handle = NULL;
  // A callback that still runs relies on its locks, so they stay guarded until it has returned.
  drop_events(h);
  stop_dispatcher(h);
  forget_locks(h, false);
  link_stop(h);
  drop_calls(h, &h->sent);
  drop_calls(h, &h->others);
  drop_events(h);
  if (h->event_fd >= 0) close(h->event_fd);
  LIST_REMOVE(h, in_all);
  unuse_handle(h);
}

// The memory of a handle stays until its last user has called `unuse_handle`.
int use_handle(const void *given, struct handle **used) {
  if (!given) return ENOTCONN;
  struct handle *h = LIST_FIRST(&handles);
  while (h && h != given) h = LIST_NEXT(h, in_all);
  if (!h || h->is_closing) return EINVAL;
  h->users++;
  *used = h;
  return 0;
}

struct handle *use_handle_of_fd(int fd) {
  struct handle *h = fd < 0 ? NULL : LIST_FIRST(&handles);
  while (h && h->event_fd != fd) h = LIST_NEXT(h, in_all);
  if (h) h->users++;
  return h;
}

void unuse_handle(struct handle *h) {
  if (!h || --h->users > 0) return;
  free(h->agent_path);
  free(h->token);
  free(h);
}
