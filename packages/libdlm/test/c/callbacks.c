// When and where callbacks run, and what they may do.
#include "support.h"
#include <poll.h>
#include <signal.h>

static bool is_readable(int fd, int ms) {
  return poll(&(struct pollfd){fd, POLLIN, 0}, 1, ms) == 1;
}

CASE(the_block_is_filled_when_its_callback_is_dispatched) {
  struct probe a = {.space = dlm_create_lockspace(own_name(), 0600)};
  int fd = dlm_ls_get_fd(a.space);
  CHECK(!is_readable(fd, 0));
  SAME(begin_lock(&a, "r", EX, 0), 0);
  CHECK(a.block.sb_lkid && is_readable(fd, -1));
  SAME(a.block.sb_status, EINPROG);
  SAME(dlm_dispatch(fd), 0);
  SAME(a.block.sb_status, 0);
  SAME(a.completions, 1);
  CHECK(!is_readable(fd, 0));
  // mdadm waits for the completion function also after this call.
  SAME(unlock(&a, 0), EUNLOCK);
  SAME(a.completions, 2);
  dlm_close_lockspace(a.space);
}

CASE(only_the_light_library_runs_other_callbacks_in_a_wait) {
  struct probe a = {.space = dlm_create_lockspace(own_name(), 0600)}, b = {.space = a.space};
  SAME(begin_lock(&a, "a", EX, 0), 0);
  CHECK(is_readable(dlm_ls_get_fd(a.space), -1));
  SAME(lock(&b, "b", EX, 0), 0);
  SAME(a.completions, is_threaded() ? 0 : 1);
  dlm_close_lockspace(a.space);
}

CASE(an_unlock_may_bring_another_block_and_argument) {
  struct probe a = {.space = new_space()}, other = {.space = a.space};
  SAME(begin_lock(&a, "r", EX, 0), 0);
  SAME(next_status(&a), 0);
  SAME(dlm_ls_unlock(a.space, a.block.sb_lkid, 0, &other.block, &other), 0);
  SAME(next_status(&other), EUNLOCK);
  SAME(a.block.sb_status, 0);
  dlm_close_lockspace(a.space);
}

static void give_way(void *argument) {
  struct probe *probe = argument;
  SAME(convert(probe, NL, 0), 0);
  probe->notices++;
}

CASE(a_conversion_brings_a_blocking_function_that_waits_in_a_call) {
  struct probe a = {.space = new_space()}, b = {.space = a.space}, c = {.space = a.space};
  SAME(dlm_ls_lock_wait(a.space, EX, &a.block, 0, "r", 1, 0, NULL, NULL, NULL), 0);
  SAME(begin_lock(&b, "r", EX, 0), 0);
  // After this round trip, the notice has found no function.
  SAME(lock(&c, "r", NL, LKF_EXPEDITE), 0);
  SAME(dlm_ls_lock(a.space, EX, &a.block, LKF_CONVERT, NULL, 0, 0, count_completion, &a, give_way,
                   NULL),
       0);
  SAME(next_status(&b), 0);
  AWAIT(a.space, a.notices == 1);
  dlm_close_lockspace(a.space);
}

static void note_order(void *argument) {
  struct probe *probe = argument;
  // The caller counts a completion when its wait has returned.
  SAME(probe->completions, 1);
  probe->notices++;
}

static void keep_busy(__attribute__((unused)) int signal) { usleep(200000); }

static struct probe first_writer, second_writer;
static pthread_t reader;

// Delays the reader's thread, and lets its request through.
static void let_reader_in(__attribute__((unused)) void *argument) {
  if (first_writer.notices++) return;
  SAME(begin_lock(&second_writer, "r", EX, 0), 0);
  CHECK(!is_free(first_writer.space, "r", CR));
  if (is_threaded()) SAME(pthread_kill(reader, SIGUSR1), 0);
  SAME(begin_unlock(&first_writer, 0), 0);
}

CASE(a_wait_returns_its_grant_before_the_blocking_callback_runs) {
  struct probe a = {.space = new_space()};
  first_writer.space = second_writer.space = a.space;
  reader = pthread_self();
  signal(SIGUSR1, keep_busy);
  SAME(dlm_ls_lock_wait(a.space, EX, &first_writer.block, 0, "r", 1, 0, NULL, let_reader_in, NULL),
       0);
  SAME(dlm_ls_lock_wait(a.space, PR, &a.block, 0, "r", 1, 0, &a, note_order, NULL), 0);
  a.completions++;
  AWAIT(a.space, a.notices == 1);
  signal(SIGUSR1, SIG_DFL);
  dlm_close_lockspace(a.space);
}

static void close_own_space(void *argument) {
  struct probe *probe = argument;
  SAME(dlm_close_lockspace(probe->space), 0);
  probe->completions++;
}

CASE(a_callback_closes_its_handle) {
  struct probe a = {.space = new_space()}, b = {.space = new_space()};
  int fd = dlm_ls_get_fd(a.space);
  SAME(dlm_ls_lock(a.space, EX, &a.block, 0, "r", 1, 0, close_own_space, &a, NULL, NULL), 0);
  if (!is_threaded()) CHECK(is_readable(fd, -1) && dlm_dispatch(fd) == 0);
  AWAIT(b.space, a.completions == 1);
  SAME(lock(&b, "r", EX, 0), 0);
  dlm_close_lockspace(b.space);
}

CASE(the_default_lockspace_needs_no_handle) {
  struct probe a = {0};
  const char *name = own_name();
  FAILS(dlm_unlock(1, 0, &a.block, NULL), ENOTCONN);
  SAME(dlm_lock(EX, &a.block, 0, name, strlen(name), 0, count_completion, &a, NULL, NULL), 0);
  CHECK(is_readable(dlm_get_fd(), -1) && dlm_dispatch(dlm_get_fd()) == 0);
  dlm_lshandle_t space = dlm_open_lockspace("default");
  CHECK(space && !is_free(space, name, CR));
  SAME(dlm_unlock(a.block.sb_lkid, 0, &a.block, NULL), 0);
  CHECK(is_readable(dlm_get_fd(), -1) && dlm_dispatch(dlm_get_fd()) == 0);
  SAME(a.completions, 2);
  SAME(dlm_lock_wait(PR, &a.block, 0, name, strlen(name), 0, NULL, NULL, NULL), 0);
  SAME(dlm_unlock_wait(a.block.sb_lkid, 0, &a.block), 0);
  SAME(a.block.sb_status, EUNLOCK);
  dlm_close_lockspace(space);
  if (!is_threaded()) return;
  int id, other;
  SAME(dlm_pthread_init(), 0);
  FAILS(dlm_pthread_init(), EEXIST);
  SAME(lock_resource(name, PR, 0, &id), 0);
  SAME(lock_resource(name, EX, LKF_CONVERT, &id), 0);
  FAILS(lock_resource(name, CR, LKF_NOQUEUE, &other), EAGAIN);
  SAME(unlock_resource(id), 0);
  FAILS(unlock_resource(id), ENOENT);
  SAME(dlm_pthread_cleanup(), 0);
}
