// The table of a handle's locks.
#include "library.h"

const char *const mode_names[] = {"NL", "CR", "CW", "PR", "PW", "EX"};

// Ids are positive also as an `int`, and come again only after two billion others.
uint32_t new_id(struct handle *h) {
  do h->last_id = h->last_id % INT32_MAX + 1;
  while (find_lock(h, h->last_id));
  return h->last_id;
}

struct lock *add_lock(struct handle *h) {
  struct lock *lock = allocate(sizeof *lock);
  lock->id = new_id(h);
  lock->mode = NO_MODE;
  LIST_INSERT_HEAD(&h->locks[lock->id % BUCKETS], lock, link);
  return lock;
}

struct lock *find_lock(const struct handle *h, uint32_t id) {
  struct lock *lock = LIST_FIRST(&h->locks[id % BUCKETS]);
  while (lock && lock->id != id) lock = LIST_NEXT(lock, link);
  return lock;
}

// True when the program may rely on the lock, so that the guard counts it.
bool is_held(const struct lock *lock) { return lock->mode != NO_MODE && !lock->is_unlocking; }

void forget_lock(struct handle *h, struct lock *lock) {
  // A forked child has no timer yet, and that number may name one of the program.
  if (is_held(lock) && h->link.has_thread) guard_release(h);
  if (lock->call && !lock->call->is_sent && lock->call->purpose == REQUEST)
    drop_call(h, lock->call);
  LIST_REMOVE(lock, link);
  free(lock);
}

// Gives up all locks, and calls no function of the program.
void forget_locks(struct handle *h, bool also_unlock) {
  for (int bucket = 0; bucket < BUCKETS; bucket++) {
    for (struct lock *lock; (lock = LIST_FIRST(&h->locks[bucket]));) {
      bool may_write = lock->mode >= PW && !lock->call;
      if (also_unlock && !lock->is_unlocking)
        add_aside(h, "unlock", lock->id, may_write ? "invalidate" : NULL);
      end_waits(h, lock->id, ECANCELED, 0);
      forget_lock(h, lock);
    }
  }
  h->guard.held = 0;
}

// Ends the open call of the lock for the program. A lock that has no mode then is gone.
void complete(struct handle *h, struct lock *lock, struct result result) {
  add_completion(h, lock, &result);
  lock->last_status = result.status;
  lock->last_flags = result.flags;
  lock->cancel_status = 0;
  if (!is_held(lock)) forget_lock(h, lock);
}
