// The hidden thread of a handle. It connects, pings, and reads the agent's lines.
// It runs no code of the program, so a slow callback costs no lock.
#include "link.h"
#include "answers.h"
#include "calls.h"
#include "dial.h"
#include "guard.h"
#include "json.h"
#include "system.h"
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#define OLDER_AGENT                                                                                \
  "the agent runs Holdfast 0.4.0 or earlier, which is too old: upgrade it to 0.5.0 first"

enum { PING_MS = 250, HELLO_MS = 30000, LEAVE_MS = 2000, WHY_BYTES = 400 };
// A connection that ends within STEADY_MS is a failure. Calls fail after FAILURES_MAX in a row.
enum { RETRY_MS = 250, STEADY_MS = 5000, FAILURES_MAX = 20 };

static int64_t earlier(int64_t a, int64_t b) { return a < b ? a : b; }

static bool needs_pings(const struct handle *h) { return h->guard.held || has_calls(h); }

// When the thread has work, even if no line comes.
static int64_t next_work(const struct handle *h) {
  const struct link *link = &h->link;
  int64_t time = earlier(earlier(h->next_due, link->leaves_at), guard_due(h));
  if (link->socket < 0) return earlier(time, has_calls(h) ? link->retry_at : NEVER);
  if (!link->is_greeted) return earlier(time, link->opened_at + HELLO_MS);
  // After a call the thread stays awake until the next ping, so further calls need not wake it.
  int64_t ping = link->pinged_at + PING_MS;
  return !link->output.length && (needs_pings(h) || ping > now()) ? earlier(time, ping) : time;
}

static void hang_up(struct handle *h) {
  struct link *link = &h->link;
  if (link->socket >= 0) close(link->socket);
  link->socket = -1;
  link->is_greeted = false;
  link->output.length = link->input_length = 0;
  link->pinged_at = link->recall = h->guard.deadline = 0;
}

// With the error 0, open requests go to a new connection.
static void end_connection(struct handle *h, int error, const char *why) {
  struct link *link = &h->link;
  if (h->guard.held) guard_lose(h, why);
  bool was_steady = link->is_greeted && now() - link->opened_at > STEADY_MS;
  link->failures = was_steady ? 0 : link->failures + 1;
  link->retry_at = now() + RETRY_MS;
  if (!error && (!link->was_greeted || link->failures >= FAILURES_MAX)) error = ENOTCONN;
  hang_up(h);
  if (h->is_closing) return;
  if (error && has_calls(h)) say("%s", why);
  settle_calls(h, error);
  if (!has_calls(h)) link->failures = 0;
}

static void connect_agent(struct handle *h) {
  char why[WHY_BYTES];
  h->link.opened_at = now();
  int error = dial(h, why, sizeof why);
  if (error) end_connection(h, error == EPERM ? EPERM : 0, why);
  if (!error) put_hello(h, &h->link.output);
}

static void put_line(struct text *output, const char *kind, const char *key, int64_t number) {
  put_kind(output, kind);
  put_number(output, key, number);
  put_end(output);
}

static void fill_output(struct handle *h) {
  struct link *link = &h->link;
  if (link->recall) put_line(&link->output, "heard", "recall", link->recall);
  link->recall = 0;
  if (needs_pings(h) && now() >= link->pinged_at + PING_MS) {
    link->pinged_at = now();
    put_line(&link->output, "ping", "sent", link->pinged_at);
  }
  write_calls(h);
}

// Never blocks. A broken connection shows when the thread reads, after the agent's last lines.
static void flush(struct handle *h) {
  struct text *output = &h->link.output;
  while (h->link.socket >= 0) {
    if (!output->length && h->link.is_greeted) fill_output(h);
    if (!output->length) return;
    ssize_t sent = send(h->link.socket, output->bytes, output->length, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0) return;
    output->length -= sent;
    memmove(output->bytes, output->bytes + sent, output->length);
  }
}

static void on_hello(struct handle *h) {
  struct text line;
  h->link.is_greeted = true;
  // An agent that has restarted does not know that this lockspace exists.
  if (h->link.was_greeted) {
    begin_count(h, &line, "first");
    struct call *call = add_call(h, &line, ASIDE, 0);
    TAILQ_REMOVE(&h->others, call, link);
    TAILQ_INSERT_HEAD(&h->others, call, link);
  }
  h->link.was_greeted = true;
}

static void on_bad_news(struct handle *h, const char *line) {
  char why[WHY_BYTES] = "";
  text_in(line, "reason", why, sizeof why);
  text_in(line, "detail", why, sizeof why);
  int error = has_text(line, "reason", "unreachable") ? ENOTCONN : 0;
  if (has_text(line, "reason", "refused")) error = EPERM;
  if (has_text(line, "reason", "revoked")) error = ECANCELED;
  if (has_text(line, "kind", "lost")) on_lost(h, line, why);
  if (has_text(line, "kind", "closed")) end_connection(h, error, why);
}

static void on_line(struct handle *h, const char *line) {
  if (has_text(line, "kind", "completion")) {
    if (!on_completion(h, line)) end_connection(h, 0, "the grant came after its deadline");
  } else if (has_text(line, "kind", "pong")) {
    guard_move(h, number_in(line, "sent") + number_in(line, "trustMs"));
  } else if (has_text(line, "kind", "blocking")) {
    on_blocking(h, line);
  } else if (has_text(line, "kind", "recall")) {
    h->link.recall = number_in(line, "recall");
  } else if (has_text(line, "kind", "hello")) {
    if (number_in(line, "revision") >= 4)
      on_hello(h);
    else
      end_connection(h, EPERM, OLDER_AGENT);
  } else {
    on_bad_news(h, line);
  }
}

static void read_lines(struct handle *h) {
  struct link *link = &h->link;
  size_t room = sizeof link->input - link->input_length;
  ssize_t got = recv(link->socket, link->input + link->input_length, room, MSG_DONTWAIT);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  // A line that fills the buffer ends here too, because `recv` then has no room.
  if (got <= 0) {
    end_connection(h, 0, "the connection to the agent has ended");
    return;
  }
  char *start = link->input, *end = start + link->input_length + got, *feed;
  for (; (feed = memchr(start, '\n', end - start)); start = feed + 1) {
    *feed = '\0';
    on_line(h, start);
    if (link->socket < 0) return;
  }
  link->input_length = end - start;
  memmove(link->input, start, link->input_length);
}

static void await_work(struct handle *h) {
  struct link *link = &h->link;
  struct pollfd fds[] = {{link->socket, link->output.length ? POLLIN | POLLOUT : POLLIN, 0},
                         {link->wake_fd, POLLIN, 0}};
  link->wakes_at = next_work(h);
  int64_t ms = earlier(link->wakes_at - now(), INT32_MAX);
  leave();
  poll(fds, 2, ms < 0 ? 0 : (int)ms);
  eventfd_t count;
  if (fds[1].revents) eventfd_read(fds[1].fd, &count);
  enter();
  link->wakes_at = 0;
  if (fds[0].revents & ~POLLOUT) read_lines(h);
}

// The last unlocks may carry values. Then the agent frees the other locks, and closes its end.
static void say_goodbye(struct handle *h) {
  struct link *link = &h->link;
  h->next_due = NEVER;
  while (link->is_greeted && is_unlocking(h) && now() < link->leaves_at) {
    flush(h);
    await_work(h);
  }
  if (!link->is_greeted) return;
  shutdown(link->socket, SHUT_WR);
  drop_calls(h, &h->others);
  drop_calls(h, &h->sent);
  link->output.length = 0;
  while (link->is_greeted && now() < link->leaves_at) await_work(h);
}

static void *serve(void *given) {
  struct handle *h = given;
  struct link *link = &h->link;
  enter();
  while (link->leaves_at == NEVER) {
    guard_check(h);
    if (now() >= h->next_due) expire_calls(h);
    if (link->socket < 0 && has_calls(h) && now() >= link->retry_at) connect_agent(h);
    if (link->socket >= 0 && !link->is_greeted && now() >= link->opened_at + HELLO_MS)
      end_connection(h, ENOTCONN, "the agent does not answer: see whether it is stopped");
    flush(h);
    await_work(h);
  }
  say_goodbye(h);
  hang_up(h);
  leave();
  return NULL;
}

// Leaves the handle without connection and thread. A forked child has inherited no timer.
void link_reset(struct handle *h) {
  struct link *link = &h->link;
  hang_up(h);
  if (link->has_thread) close(link->wake_fd);
  link->has_thread = false;
  link->failures = 0;
  link->retry_at = link->wakes_at = 0;
  link->leaves_at = h->next_due = NEVER;
}

// The program's signals must go to its own threads, so this one blocks them all.
static int start_thread(struct handle *h) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  int error = pthread_create(&h->link.thread, NULL, serve, h);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  return error;
}

int link_start(struct handle *h) {
  struct link *link = &h->link;
  if (link->has_thread) return 0;
  int error = guard_start(h);
  if (error) return error;
  link->wake_fd = above_stdio(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  error = link->wake_fd < 0 ? errno : start_thread(h);
  link->has_thread = !error;
  if (error && link->wake_fd >= 0) close(link->wake_fd);
  if (error) timer_delete(h->guard.timer);
  return error;
}

// Sends the new calls from the caller's thread, and leaves the rest to the hidden one.
void link_send(struct handle *h) {
  struct link *link = &h->link;
  flush(h);
  if (link->output.length || next_work(h) < link->wakes_at) eventfd_write(link->wake_fd, 1);
}

// The handle must hold no lock any more. Gives up the mutex meanwhile.
void link_stop(struct handle *h) {
  struct link *link = &h->link;
  if (!link->has_thread) return;
  link->leaves_at = now() + LEAVE_MS;
  eventfd_write(link->wake_fd, 1);
  pthread_t thread = link->thread;
  leave();
  pthread_join(thread, NULL);
  enter();
  timer_delete(h->guard.timer);
  link_reset(h);
}
