// Many threads, many locks, and calls that overlap.
#include "support.h"

enum { THREADS = 6, ROUNDS = 25 };
static atomic_int inside, rounds;

static void *take_turns(void *space) {
  struct dlm_lksb own = {0};
  for (int round = 0; round < ROUNDS; round++) {
    SAME(dlm_ls_lock_wait(space, EX, &own, 0, "r", 1, 0, NULL, NULL, NULL), 0);
    SAME(own.sb_status, 0);
    SAME(++inside, 1);
    rounds++;
    usleep(100);
    inside--;
    SAME(dlm_ls_unlock_wait(space, own.sb_lkid, 0, &own), 0);
  }
  return NULL;
}

CASE(threads_wait_for_each_other_at_one_name) {
  dlm_lshandle_t space = new_space();
  pthread_t threads[THREADS];
  for (int at = 0; at < THREADS; at++)
    SAME(pthread_create(&threads[at], NULL, take_turns, space), 0);
  for (int at = 0; at < THREADS; at++) pthread_join(threads[at], NULL);
  SAME(rounds, THREADS * ROUNDS);
  dlm_close_lockspace(space);
}

static void *wait_in_vain(void *probe) {
  SAME(lock(probe, "r", EX, 0), ENOTCONN);
  return NULL;
}

CASE(a_close_ends_the_wait_of_another_thread) {
  struct probe a = {.space = new_space()}, b = {.space = new_space()};
  pthread_t thread;
  SAME(lock(&a, "r", EX, 0), 0);
  SAME(pthread_create(&thread, NULL, wait_in_vain, &b), 0);
  AWAIT(a.space, a.notices == 1);
  dlm_close_lockspace(b.space);
  pthread_join(thread, NULL);
  dlm_close_lockspace(a.space);
}

static atomic_int unlocked;

static void unlock_at_once(void *argument) {
  struct probe *probe = argument;
  if (probe->block.sb_status == EUNLOCK) {
    unlocked++;
    return;
  }
  SAME(probe->block.sb_status, 0);
  SAME(begin_unlock(probe, 0), 0);
}

// All requests wait for one holder, so that they are open at the same time.
static void flood(int count) {
  struct probe first = {.space = new_space()}, *probes = calloc(count, sizeof *probes);
  CHECK(probes);
  SAME(lock(&first, "r", EX, 0), 0);
  for (struct probe *probe = probes; probe < probes + count; probe++) {
    probe->space = first.space;
    SAME(dlm_ls_lock(first.space, PR, &probe->block, 0, "r", 1, 0, unlock_at_once, probe, NULL,
                     NULL),
         0);
  }
  // Other calls pass the requests that are held back. Each round trip empties the socket.
  for (int trip = 0; trip < count / 100; trip++) SAME(convert(&first, EX, 0), 0);
  SAME(unlock(&first, 0), EUNLOCK);
  AWAIT(first.space, unlocked == count);
  dlm_close_lockspace(first.space);
  free(probes);
}

CASE(callbacks_unlock_a_flood_of_locks) { flood(300); }

ROLE(more_calls_than_the_agent_takes) { flood(12000); }

// The program's view of a lock, by the rules of the DLM. A callback that breaks them fails.
struct tracked {
  struct probe probe;
  const char *name;
  int mode, wanted;
  bool exists, is_open, is_cancelled, is_unlocking;
};
enum { TRACKED = 12, NONE = -1 };
static struct tracked all[TRACKED];

static void on_end(void *argument) {
  struct tracked *one = argument;
  int status = one->probe.block.sb_status;
  CHECK(one->exists && (status == EUNLOCK ? one->is_unlocking : one->is_open));
  CHECK(status == 0 || status == EUNLOCK || status == EAGAIN || status == EDEADLK ||
        (status == ECANCEL && one->is_cancelled));
  one->is_open = one->is_cancelled = false;
  if (status == 0) one->mode = one->wanted;
  one->exists = status != EUNLOCK && one->mode != NONE;
  if (status != 0 || one->is_unlocking || one->mode != EX) return;
  for (const struct tracked *other = all; other < all + TRACKED; other++)
    if (other != one && other->exists && other->name == one->name)
      CHECK(other->mode <= NL || other->is_open || other->is_unlocking);
}

static void ask(struct tracked *one, int mode, uint32_t flags) {
  if (!one->exists) one->mode = NONE;
  SAME(dlm_ls_lock(one->probe.space, mode, &one->probe.block,
                   one->exists ? flags | LKF_CONVERT : flags, one->name, 1, 0, on_end, one, NULL,
                   NULL),
       0);
  one->wanted = mode;
  one->exists = one->is_open = true;
  one->is_unlocking = false;
}

// A lock may be gone while its last callback is still due.
static void end(struct tracked *one, uint32_t flags) {
  if (begin_unlock(&one->probe, flags)) {
    CHECK(errno == ENOENT && (one->is_unlocking || one->mode == NONE));
  } else if (flags & LKF_CANCEL) {
    one->is_cancelled = one->is_open;
  } else {
    one->is_unlocking = true;
  }
}

CASE(random_calls_each_get_one_callback) {
  static const char *const names[] = {"a", "b", "c"};
  dlm_lshandle_t space = dlm_create_lockspace(own_name(), 0600);
  int fd = dlm_ls_get_fd(space);
  unsigned seed = 51;
  for (int at = 0; at < TRACKED; at++)
    all[at] = (struct tracked){.probe.space = space, .name = names[at % 3]};
  for (int step = 0; step < 3000; step++) {
    struct tracked *one = &all[rand_r(&seed) % TRACKED];
    int choice = rand_r(&seed) % 8;
    if (!one->exists || (choice < 5 && !one->is_open && !one->is_unlocking))
      ask(one, rand_r(&seed) % 6, choice % 2 ? LKF_NOQUEUE : 0);
    else if (choice >= 5)
      end(one, choice == 5 ? LKF_FORCEUNLOCK : LKF_CANCEL);
    if (step % 4 == 0) usleep(200);
    SAME(dlm_dispatch(fd), 0);
  }
  for (struct tracked *one = all; one < all + TRACKED; one++) {
    if (one->exists) end(one, LKF_FORCEUNLOCK);
    while (one->exists) SAME(usleep(200) + dlm_dispatch(fd), 0);
  }
  for (int at = 0; at < 3; at++) CHECK(is_free(space, names[at], EX));
  dlm_close_lockspace(space);
}
