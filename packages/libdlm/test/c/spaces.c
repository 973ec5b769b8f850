// Lockspaces and orphans.
#include "support.h"

CASE(a_lockspace_lasts_until_its_last_release) {
  const char *name = own_name();
  CHECK(!dlm_open_lockspace(name) && errno == ENOENT);
  CHECK(!dlm_create_lockspace("", 0600) && errno == EINVAL);
  SAME(dlm_close_lockspace(dlm_new_lockspace(name, 0600, DLM_LSFL_NEWEXCL)), 0);
  CHECK(!dlm_new_lockspace(name, 0600, DLM_LSFL_NEWEXCL) && errno == EEXIST);
  SAME(dlm_release_lockspace(name, dlm_create_lockspace(name, 0600), 0), 0);
  dlm_lshandle_t last = dlm_open_lockspace(name);
  SAME(dlm_release_lockspace(name, last, 1), 0);
  FAILS(dlm_close_lockspace(last), EINVAL);
  CHECK(!dlm_open_lockspace(name) && errno == ENOENT);
}

CASE(a_close_frees_the_locks_and_ends_no_process) {
  struct probe a = {.space = new_space()}, b = {.space = new_space()};
  dlm_lshandle_t other = dlm_create_lockspace("another", 0600);
  SAME(lock(&a, "r", EX, 0), 0);
  CHECK(is_free(other, "r", EX));
  SAME(lock(&b, "r", NL, 0), 0);
  SAME(dlm_close_lockspace(a.space), 0);
  SAME(convert(&b, EX, LKF_VALBLK), 0);
  SAME(b.block.sb_flags, DLM_SBF_VALNOTVALID);
  dlm_close_lockspace(b.space);
  dlm_release_lockspace("another", other, 1);
}

// As lvmlockd does it.
static int adopt(struct probe *probe, const char *name, int mode) {
  void (*none)(void *) = (void (*)(void *))1;
  int result = dlm_ls_lockx(probe->space, mode, &probe->block, LKF_ORPHAN | LKF_PERSISTENT, name,
                            strlen(name), 0, none, (void *)1, none, NULL, NULL);
  return result ? errno : 0;
}

// The lock "gone" was persistent only until its last conversion. Its end shows that the close is
// over.
static void leave_orphan(dlm_lshandle_t watcher) {
  struct probe kept = {.space = new_space()}, gone = {.space = kept.space},
               next = {.space = watcher};
  SAME(lock(&kept, "kept", EX, LKF_PERSISTENT), 0);
  SAME(lock(&gone, "gone", EX, LKF_PERSISTENT), 0);
  SAME(convert(&gone, PW, 0), 0);
  dlm_close_lockspace(kept.space);
  SAME(lock(&next, "gone", EX, 0), 0);
  SAME(unlock(&next, 0), EUNLOCK);
  CHECK(!is_free(watcher, "kept", CR));
}

CASE(an_orphan_is_adopted_in_the_call) {
  struct probe a = {.space = new_space()};
  leave_orphan(a.space);
  SAME(adopt(&a, "gone", PW), ENOENT);
  SAME(adopt(&a, "kept", PR), EAGAIN);
  SAME(adopt(&a, "kept", EX), 0);
  SAME(unlock(&a, 0), EUNLOCK);
  CHECK(is_free(a.space, "kept", EX));
  dlm_close_lockspace(a.space);
}

CASE(a_purge_frees_no_more_than_was_asked) {
  struct probe a = {.space = new_space()}, b = {.space = a.space};
  leave_orphan(a.space);
  FAILS(dlm_ls_purge(a.space, 0, 0), EOPNOTSUPP);
  FAILS(dlm_ls_purge(a.space, 1, getpid() + 1), EOPNOTSUPP);
  SAME(lock(&a, "own", EX, LKF_PERSISTENT), 0);
  SAME(dlm_ls_purge(a.space, 0, getpid()), 0);
  SAME(unlock(&a, 0), ENOENT);
  SAME(lock(&b, "own", EX, 0), 0);
  CHECK(!is_free(a.space, "kept", CR));
  for (int node = 1; node <= 3; node++) SAME(dlm_ls_purge(a.space, node, 0), 0);
  CHECK(is_free(a.space, "kept", EX));
  dlm_close_lockspace(a.space);
}
