/* The state of one session with one lock, and of the nodes. A node here is one incarnation. Sets are bit masks. */
#define NODES_MAX 4
#define ROUTES_MAX 3
#define LINK 3   /* As in the code, a node treats the link as a route. It has the number `linkOf`. */
#define NONE 4
#define FREED 5

#define only(x) (1 << (x))
#define below(x) (only(x) - 1)
#define has(set, x) (((set) >> (x)) & 1)
#define add(set, more) set = (set) | (more)
#define keep(set, kept) set = (set) & (kept)
#define drop(set, dropped) set = (set) & ~(dropped)
#define when(condition, set) (((condition) != 0) * (set)) /* Spin allows no `->` in the argument of an inline. */
#define eachNode(n) for (n : 0 .. nodes - 1)
#define eachRoute(r) for (r : 0 .. routes - 1)

byte viewChanges, started;
bit isActive;

/* Sets of nodes. */
byte view;
byte acting;       /* The members, and the evicted nodes that still grant leases and locks. */
byte informed, joining, established, graceElapsed;
byte done;         /* Has sent `reclaims-done` in this view. */

typedef Node {
  byte own;          /* Its routes. */
  byte entries;      /* The routes in its registry. Those of former members are pending. */
  byte unknownOf;    /* The former members that its entry for unknown sessions outlasts. */
  byte graceOf;      /* The former members whose base leases its grace period outlasts (T10). */
  byte listsDue;     /* The members whose lists are on their way here. */
  byte overtaken;    /* The routes below a failover round that has overtaken a list. */
  byte listed;       /* Its own list, as of the install: its routes and its pending entries. */
  byte listedUnknownOf
}
Node node[NODES_MAX];
bit hasInformedList;

/* Sets of leases. Each route grants a base lease and an extension. Only the latest grant of each matters. */
#define base(routeSet) ((routeSet) & below(ROUTES_MAX))
#define extension(routeSet) (base(routeSet) << ROUTES_MAX)
#define leases(routeSet) (base(routeSet) | extension(routeSet))
#define UNRECORDED 64 /* A lease that a mutation grants without recording it. */

typedef Route {
  byte at;
  byte asked;        /* The members that have the request of its register round or failover round. */
  byte polled;       /* The members that have answered its poll. */
  byte kept;         /* The leases whose rest its `confirm` has stated. */
  byte coveredBy     /* Its own lease that lasts as long as those. */
}
Route route[ROUTES_MAX + 1];

/* Sets of routes. */
byte ofMembers;
byte present;        /* Attached, and not yet forgotten. */
byte behind;         /* Unconfirmed, or its lease has yet to catch up. */
byte waiting;        /* Confirmed, and its lease has yet to catch up. */
byte emptyLedger;    /* Its `confirm` announces no replay. */
byte failingOver;    /* Its failover round is open. */
byte replaying;
byte withholding;    /* Reclaimed and resumed, but its node waits for a `give-up`. */
byte serving;
byte lost;           /* Its link has ended. */
byte hostLost;       /* Its link's node has left the view. */
byte ended;          /* Expired or replaced, so its node polls. */
byte announced;      /* Its node has a registration, of which members may know. */
byte registered;     /* That registration is complete. */
byte unregistering;  /* Its `route-unregister` is on its way. */
byte awaited;        /* Its node's `reclaims-done` waits for it. */

/* The link. */
#define UNUSED 0
#define RECORDING 1
#define IN_SERVICE 2
#define LEFT 3
byte linkPhase;      /* As the program sees it. */
byte linkOf;
bit isRecorded;      /* At the home. */
bit hasConsent;      /* Its first round is over. */

/* The word that the program shares with its thread. */
byte newest;
bit isTaken;

/* The program. */
byte programRoute, programCandidate;
bit holds, isOnLink, hasLost;
byte relied;         /* The leases on which it relies. It reads the thread's renewals at once. */
byte offer;          /* An extension that its route has offered. Only a mutation needs it. */
byte forgone;        /* Valid leases that a mutation has dropped at a failover. */

/* The thread. It has a route only from a take-over on. */
byte threadRoute = NONE, threadCandidate;
bit copyHolds;       /* Its copy of the ledger has the lock. */
byte unseen;         /* The leases on which the program relies for longer than the thread knows. */

byte unexpired;      /* The candidates whose first base lease is valid. */

/* The route under which the master has the lock. `NONE` if that is at no member, or the master is new. */
byte lockRoute = NONE;

hidden byte i, j, some, twoHolders, needlessWait;

#define numberOf(r) (r == LINK -> linkOf : r)
#define lowerThan(number) (below(number) | ((linkOf < number) << LINK))
#define higherThan(number) (base(~below(number + 1)) | ((linkOf > number) << LINK))
#define unfinished (present & (~serving | hostLost))
#define resumed (serving | withholding)
#define isLive(r) has(present & ~ended, r)
#define candidates (programCandidate | threadCandidate)
#define ownerRoute (isTaken -> threadRoute : programRoute)
#define programRuns (!blocks && !hasLost)
#define threadHasSession (threadRoute != NONE && !hasLost)
#define mayLock (programRuns && !holds && relied && (!isTaken || !claimsBeforeChange))
#define ownIf(set, n) (has(set, n) * node[n].own)
#define routesOf(set) (ownIf(set, 0) | ownIf(set, 1) | ownIf(set, 2) | ownIf(set, 3))
#define formerMembers (below(started) & ~view)
#define pending(n) (node[n].entries & ~ofMembers)
#define hasPending(n) (pending(n) || node[n].unknownOf)
#define isSettled(n) (has(informed, n) && !hasPending(n))
#define isPolling(r) (has(ended, r) && (isSettled(route[r].at) || !pollsAwaitEntries))
#define ofAnyNode(set) (node[0].set | node[1].set | node[2].set | node[3].set)
#define isOpen (isActive && done == view)

inline checkProgress(isWaiting) { needlessWait = (isWaiting) != 0; assert(!needlessWait) }

/* These leases have expired, and so have all that end no later. */
inline expire(set) {
  some = set;
  drop(relied, some);
  drop(offer, some);
  drop(forgone, some);
  drop(unexpired, base(some));
  eachRoute(j) { drop(relied, (route[j].coveredBy & some -> route[j].kept : 0)) }
  skip
}
