// The numbers and the layout that programs have compiled in. They use libdlm's own header.
#pragma once
#include <stdint.h>

#define EXPORT __attribute__((visibility("default")))

enum { NAME_BYTES_MAX = 64, VALUE_BYTES = 32 };
enum { NO_MODE = -1, NL, CR, CW, PR, PW, EX };

// The statuses beside those of errno.h.
enum { CANCELLED = 0x10001, UNLOCKED = 0x10002, IN_PROGRESS = 0x10003 };

// The flags of a call.
enum {
  NO_QUEUE = 1 << 0,
  CANCEL = 1 << 1,
  CONVERT = 1 << 2,
  USE_VALUE = 1 << 3,
  QUEUE_FAIR = 1 << 4,
  INVALIDATE = 1 << 5,
  DEMOTE = 1 << 6,
  PERSISTENT = 1 << 7,
  NO_DEADLOCK_WAIT = 1 << 8,
  EXPEDITE = 1 << 10,
  TELL_HOLDERS = 1 << 11,
  AT_HEAD = 1 << 12,
  ANY_ORDER = 1 << 13,
  ADOPT = 1 << 14,
  ALTERNATE_PR = 1 << 15,
  ALTERNATE_CW = 1 << 16,
  FORCE = 1 << 17,
  TIME_LIMIT = 1 << 18,
};
#define WAIT (UINT32_C(1) << 31)

// The flag of a lockspace that must be new on this machine.
enum { MUST_BE_NEW = 8 };

// The flags of a status block.
enum { DEMOTED = 1, VALUE_NOT_VALID = 2, ALTERNATE_MODE = 4 };

// Programs know this as `struct dlm_lksb`.
struct status_block {
  int status;
  uint32_t id;
  char flags;
  char *value;
};

typedef void (*callback)(void *argument);
