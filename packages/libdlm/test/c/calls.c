// Single calls: their results, their errors, and their flags.
#include "support.h"

CASE(versions) {
  uint32_t major, minor, patch;
  SAME(dlm_kernel_version(&major, &minor, &patch), 0);
  SAME(major * 100 + minor * 10 + patch, 602);
  dlm_library_version(&major, &minor, &patch);
  SAME(major * 100 + minor * 10 + patch, 602);
}

CASE(modes_conflict_as_in_the_table) {
  static const char *const rows[] = {"yyyyyy", "yyyyy-", "yyy---", "yy-y--", "yy----", "y-----"};
  struct probe a = {.space = new_space()};
  for (int held = NL; held <= EX; held++) {
    SAME(lock(&a, "r", held, 0), 0);
    for (int mode = NL; mode <= EX; mode++)
      SAME(is_free(a.space, "r", mode), rows[held][mode] == 'y');
    SAME(unlock(&a, 0), EUNLOCK);
  }
  dlm_close_lockspace(a.space);
}

CASE(each_library_reports_a_denied_wait_in_its_own_way) {
  struct probe a = {.space = new_space()};
  struct dlm_lksb block = {0};
  SAME(lock(&a, "r", EX, 0), 0);
  int result = dlm_ls_lock_wait(a.space, EX, &block, LKF_NOQUEUE, "r", 1, 0, NULL, NULL, NULL);
  if (is_threaded()) SAME(result, 0);
  if (!is_threaded()) FAILS(result, EAGAIN);
  SAME(block.sb_status, EAGAIN);
  FAILS(dlm_ls_unlock_wait(a.space, block.sb_lkid, 0, &block), ENOENT);
  dlm_close_lockspace(a.space);
}

CASE(wrong_calls_fail_at_once) {
  static const uint32_t wrong[] = {LKF_CANCEL, LKF_QUECVT, LKF_CONVDEADLK, LKF_EXPEDITE};
  struct probe a = {.space = new_space()};
  struct dlm_lksb bare = {0};
  char name[DLM_RESNAME_MAXLEN + 2] = "";
  memset(name, 'n', DLM_RESNAME_MAXLEN + 1);
  for (int at = 0; at < 4; at++) FAILS(begin_lock(&a, "r", EX, wrong[at]), EINVAL);
  FAILS(begin_lock(&a, "r", EX + 1, 0), EINVAL);
  FAILS(begin_lock(&a, name, EX, 0), EINVAL);
  FAILS(begin_lock(&a, "", EX, 0), EINVAL);
  FAILS(begin_lock(&a, NULL, EX, 0), ENOENT);
  FAILS(dlm_ls_lock(a.space, EX, &bare, 0, "r", 1, 0, NULL, NULL, NULL, NULL), EINVAL);
  FAILS(dlm_ls_lock_wait(a.space, EX, &bare, LKF_VALBLK, "r", 1, 0, NULL, NULL, NULL), EINVAL);
  FAILS(dlm_ls_lock_wait(a.space, EX, &bare, 0, "r", 1, 0, NULL, NULL, name), ENOSYS);
  FAILS(dlm_ls_unlock(NULL, 1, 0, &bare, NULL), ENOTCONN);
  FAILS(begin_unlock(&a, 0), EINVAL);
  FAILS(dlm_dispatch(STDIN_FILENO), EBADF);
  SAME(lock(&a, name + 1, PR, 0), 0);
  FAILS(begin_lock(&a, NULL, CR, LKF_QUECVT), EINVAL);
  FAILS(begin_lock(&a, NULL, EX, LKF_CONVDEADLK | LKF_NOQUEUE), EINVAL);
  FAILS(begin_unlock(&a, LKF_NOQUEUE), EINVAL);
  FAILS(begin_unlock(&a, LKF_CANCEL | LKF_FORCEUNLOCK), EINVAL);
  SAME(a.completions, 0);
  dlm_close_lockspace(a.space);
}

CASE(names_are_bytes_and_the_parent_is_ignored) {
  struct probe a = {.space = new_space()};
  struct dlm_lksb b = {0}, c = {0};
  SAME(lock(&a, "parent", EX, 0), 0);
  SAME(dlm_ls_lock_wait(a.space, EX, &b, 0, "\xff\"\n\0a", 5, a.block.sb_lkid, NULL, NULL, NULL),
       0);
  dlm_ls_lock_wait(a.space, EX, &c, LKF_NOQUEUE, "\xff\"\n\0a", 5, 0, NULL, NULL, NULL);
  SAME(c.sb_status, EAGAIN);
  dlm_ls_lock_wait(a.space, EX, &c, LKF_NOQUEUE, "\xff\"\n\0b", 5, 0, NULL, NULL, NULL);
  SAME(c.sb_status, 0);
  SAME(unlock(&a, 0), EUNLOCK);
  dlm_close_lockspace(a.space);
}

CASE(flags_without_meaning_are_dropped) {
  uint32_t flags = LKF_HEADQUE | LKF_NOORDER | LKF_ALTPR | LKF_ALTCW | LKF_NOQUEUEBAST |
                   LKF_NODLCKWT | LKF_NODLCKBLK | LKF_VALBLK;
  uint32_t more[] = {0, LKF_NOQUEUE, LKF_IVVALBLK};
  struct probe a = {.space = new_space()};
  for (int at = 0; at < 3 * 36; at++) {
    SAME(lock(&a, "r", at / 6 % 6, flags | more[at / 36]), 0);
    SAME(convert(&a, at % 6, flags | more[at / 36]), 0);
    SAME(unlock(&a, LKF_VALBLK | (more[at / 36] & LKF_IVVALBLK)), EUNLOCK);
  }
  dlm_close_lockspace(a.space);
}

CASE(flags_change_the_order_and_the_mode) {
  dlm_lshandle_t space = new_space();
  struct probe a = {.space = space}, b = {.space = space}, c = {.space = space},
               d = {.space = space};
  SAME(lock(&a, "r", PR, 0), 0);
  SAME(lock(&b, "r", CW, LKF_ALTPR), 0);
  SAME(b.block.sb_flags, DLM_SBF_ALTMODE);
  SAME(unlock(&b, 0), EUNLOCK);
  SAME(lock(&b, "r", PW, LKF_NOQUEUE | LKF_NOQUEUEBAST), EAGAIN);
  AWAIT(space, a.notices == 1);
  SAME(begin_lock(&b, "r", EX, 0), 0);
  SAME(begin_lock(&c, "r", EX, LKF_HEADQUE), 0);
  SAME(lock(&d, "r", NL, LKF_NOQUEUE), EAGAIN);
  SAME(lock(&d, "r", NL, LKF_EXPEDITE), 0);
  SAME(unlock(&a, 0), EUNLOCK);
  SAME(next_status(&c), 0);
  SAME(b.completions, 0);
  dlm_close_lockspace(space);
}

CASE(two_conversions_deadlock_or_demote) {
  struct probe a = {.space = new_space()}, b = {.space = a.space};
  SAME(lock(&a, "r", PR, 0), 0);
  SAME(lock(&b, "r", PR, 0), 0);
  SAME(begin_lock(&a, NULL, EX, LKF_QUECVT), 0);
  FAILS(begin_lock(&a, NULL, EX, 0), EBUSY);
  SAME(convert(&b, EX, 0), EDEADLK);
  SAME(begin_lock(&b, NULL, EX, LKF_CONVDEADLK), 0);
  SAME(next_status(&a), 0);
  SAME(convert(&a, NL, 0), 0);
  SAME(next_status(&b), 0);
  SAME(b.block.sb_flags, DLM_SBF_DEMOTED);
  dlm_close_lockspace(a.space);
}

CASE(a_wait_ends_by_cancel_or_unlock) {
  struct probe a = {.space = new_space()}, b = {.space = a.space};
  SAME(lock(&a, "r", PR, 0), 0);
  SAME(begin_lock(&b, "r", EX, 0), 0);
  SAME(begin_unlock(&b, LKF_CANCEL), 0);
  SAME(next_status(&b), ECANCEL);
  FAILS(begin_unlock(&b, 0), ENOENT);
  SAME(begin_lock(&b, "r", EX, 0), 0);
  SAME(begin_unlock(&b, LKF_FORCEUNLOCK), 0);
  SAME(next_status(&b), EUNLOCK);
  SAME(lock(&b, "r", PR, 0), 0);
  SAME(begin_lock(&b, NULL, EX, 0), 0);
  SAME(dlm_ls_deadlock_cancel(b.space, b.block.sb_lkid, LKF_CANCEL), 0);
  SAME(next_status(&b), EDEADLK);
  // This cancel comes too late. It must not report the failed conversion as granted.
  SAME(unlock(&b, LKF_CANCEL), EDEADLK);
  SAME(b.completions, 3);
  SAME(unlock(&a, 0), EUNLOCK);
  CHECK(is_free(a.space, "r", PR) && !is_free(a.space, "r", PW));
  dlm_close_lockspace(a.space);
}

static int lock_within(struct probe *probe, uint32_t flags, uint64_t centiseconds) {
  uint64_t transaction = 7;
  SAME(dlm_ls_lockx(probe->space, EX, &probe->block, flags | LKF_TIMEOUT, "r", 1, 0,
                    count_completion, probe, NULL, &transaction, &centiseconds),
       0);
  return next_status(probe);
}

CASE(time_limits_count_centiseconds) {
  struct probe a = {.space = new_space()}, b = {.space = a.space};
  struct timespec start, end;
  SAME(lock_within(&a, 0, UINT64_MAX), 0);
  clock_gettime(CLOCK_MONOTONIC, &start);
  SAME(lock_within(&b, 0, 10), ETIMEDOUT);
  clock_gettime(CLOCK_MONOTONIC, &end);
  CHECK((end.tv_sec - start.tv_sec) * 1000 + (end.tv_nsec - start.tv_nsec) / 1000000 >= 90);
  FAILS(begin_unlock(&b, 0), ENOENT);
  SAME(lock(&b, "r", NL, 0), 0);
  SAME(lock_within(&b, LKF_CONVERT, 0), ETIMEDOUT);
  SAME(unlock(&b, 0), EUNLOCK);
  dlm_close_lockspace(a.space);
}
