/* The state of one session with one lock, and of the nodes. A node here is one incarnation. Sets are bit masks. */
#define NODES_MAX 4
#define ROUTES_MAX 3
#define NONE ROUTES_MAX

#define only(x) (1 << (x))
#define below(x) (only(x) - 1)
#define has(set, x) (((set) >> (x)) & 1)
#define add(set, more) set = (set) | (more)
#define keep(set, kept) set = (set) & (kept)
#define drop(set, dropped) set = (set) & ~(dropped)
#define eachNode(n) for (n : 0 .. nodes - 1)
#define eachRoute(r) for (r : 0 .. routes - 1)

byte viewChanges, started;
bit isActive;

/* Sets of nodes. */
byte view;
byte acting;       /* The members, and the evicted nodes that still grant leases. */
byte informed, joining, established, graceElapsed;
byte done;         /* Has sent `reclaims-done` in this view. */

typedef Node {
  byte own;          /* Its routes. */
  byte entries;      /* The routes in its registry. Those of former members are pending. */
  byte unknownOf;    /* The former members that its entry for unknown sessions outlasts. */
  byte graceOf;      /* The former members whose base leases its grace period outlasts. */
  byte listsDue;     /* The members whose lists are on their way here. */
  byte overtaken;    /* The routes below a `move` that has overtaken a list. */
  byte listed;       /* Its own list, as of the install: its routes and its pending entries. */
  byte listedUnknownOf
}
Node node[NODES_MAX];
bit hasInformedList;

typedef Route {
  byte at;
  byte asked;        /* The members that have its `register` or `move`. */
  byte polled        /* The members that have answered its poll. */
}
Route route[ROUTES_MAX];

/* Sets of routes. */
byte ofMembers;
byte serving, unfinished;  /* A route in neither is unused or forgotten. */
byte offered;        /* Unconfirmed, and its node has offered an extension. */
byte confirming;     /* Its `confirm` is on its way. */
byte emptyLedger;    /* That `confirm` announces no replay. */
byte moving;         /* Its `move` round is open. */
byte replaying;
byte announced;      /* Its node has a registration, of which members may know. */
byte registered;     /* That registration is complete. */
byte unregistering;  /* Its `route-unregister` is on its way. */
byte ended;          /* Expired or replaced, so its node polls. */
byte awaited;        /* Its node's `reclaims-done` waits for it. */

/* The client. */
byte current, newest;
bit hasBaseLease, mayConfirm, hasOffer, holds, hasLost;
byte extension;      /* It expires no later than the extension that each of these routes has recorded. */
byte inherited;      /* The same for the last route's extension, up to which later offers count. */

/* The route under which the master has the lock. */
byte lockRoute;

hidden byte i, j, some, twoHolders, needlessWait;

#define ownIf(set, n) (has(set, n) -> node[n].own : 0)
#define routesOf(set) (ownIf(set, 0) | ownIf(set, 1) | ownIf(set, 2) | ownIf(set, 3))
#define formerMembers (below(started) & ~view)
#define pending(n) (node[n].entries & ~ofMembers)
#define hasPending(n) (pending(n) || node[n].unknownOf)
#define isSettled(n) (has(informed, n) && !hasPending(n))
#define ofAnyNode(set) (node[0].set | node[1].set | node[2].set | node[3].set)
#define isOpen (isActive && done == view)

inline checkSafety(isFreed) { twoHolders = holds && (isFreed); assert(!twoHolders) }
inline checkProgress(isWaiting) { needlessWait = (isWaiting) != 0; assert(!needlessWait) }

inline endBaseLeases(set) {
  hasBaseLease = hasBaseLease && !has(set, current);
  mayConfirm = mayConfirm && !has(set, newest)
}

inline endExtensions(set) {
  extension = (extension & (set) -> 0 : extension);
  inherited = (inherited & (set) -> 0 : inherited)
}

inline endLeases(set) { endBaseLeases(set); endExtensions(set) }
