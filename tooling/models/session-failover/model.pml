/*
 * Session failover, as in `packages/session/docs/failover.md`: rules 1 to 6, C1, C2, C9, C10, Z1 to Z5 and T1 to T7.
 * `src/session-failover.ts` declares the bounds, rules and goals.
 *
 * There is no clock. A timer may fire at any moment, and ends exactly those leases that it is sure to outlast. The
 * client relies on every other lease for ever. A crashed, blocked or partitioned process takes no step.
 */
#include "parameters.pml"
#include "state.pml"
#include "registry.pml"
#include "link.pml"
#include "route.pml"
#include "client.pml"

#define mayChangeView (viewChanges < maxChanges)
#define mayRemove(n) (mayChangeView && has(view, n) && view != only(n))

/* True only within a step. */
bit isNewView;

/* All members install the view at once. Rounds restart, and the messages of the last view are lost. */
inline installView() {
  viewChanges++;
  isActive = false;
  graceElapsed = 0;
  done = 0;
  awaited = 0;
  unregistering = 0;
  keep(informed, view);
  hasInformedList = informed != 0;
  checkHost();
  eachNode(i) {
    if
    :: has(view, i) -> install(i)
    :: else -> node[i].entries = 0; node[i].unknownOf = 0; node[i].graceOf = 0; node[i].listsDue = 0; node[i].overtaken = 0
    fi
  }
  for (i : 0 .. LINK) { route[i].asked = 0; route[i].polled = 0 }
  /* A list that tells an informed member nothing new arrives at once, because its delay would change nothing. */
  eachNode(i) {
    eachNode(j) {
      if
      :: has(node[i].listsDue, j) && (i == j || (has(informed, i) && !((node[i].entries ^ node[j].listed) & node[j].own))) ->
        receiveList(i, j)
      :: else
      fi
    }
  }
  isNewView = false
}

/* Keeps the sets consistent, and clears what nobody reads again, so that equivalent states are equal. */
inline normalizeNodes() {
  keep(established, acting);
  keep(joining, acting);
  keep(present, ofMembers);
  keep(serving, present);
  keep(withholding, present);
  keep(lost, resumed);
  keep(hostLost, resumed);
  keep(ended, present);
  keep(behind, present);
  keep(awaited, unfinished);
  keep(waiting, behind & ~ended);
  keep(replaying, present & ~ended);
  keep(emptyLedger, waiting);
  keep(failingOver, ofMembers);
  keep(announced, ofMembers);
  keep(registered, ofMembers);
  keep(isRecorded, has(resumed, linkOf));
  keep(hasConsent, has(present, LINK));
  for (i : 0 .. LINK) {
    route[i].asked = (hasRound(i) -> route[i].asked : 0);
    route[i].polled = (has(ended, i) -> route[i].polled : 0)
  }
  some = ofAnyNode(listsDue);
  keep(hasInformedList, some != 0);
  eachNode(i) { if :: !has(some, i) -> node[i].listed = 0; node[i].listedUnknownOf = 0 :: else fi }
  keep(unregistering, ofAnyNode(entries) | ofAnyNode(listed))
}

inline normalizeClient() {
  /* A kept lease adds nothing once the program relies on the one that covers it. */
  eachRoute(i) { drop(relied, (route[i].coveredBy & relied -> route[i].kept : 0)) }
  eachRoute(i) {
    keep(route[i].kept, (has(waiting, i) || route[i].coveredBy -> relied : 0));
    route[i].coveredBy = (route[i].kept -> route[i].coveredBy : 0)
  }
  keep(unseen, relied);
  /* C2. The shared word lets no other candidate be confirmed. */
  some = (confirmsNewest -> only(newest) : 255) & (prompt -> ofMembers : 255);
  keep(programCandidate, some);
  keep(threadCandidate, some);
  keep(unexpired, candidates);
  keep(isOnLink, holds);
  lockRoute = (holds && has(ofMembers | only(FREED), lockRoute) -> lockRoute : NONE)
}

#define survives(n) (isOpen && holds && !has(view, n))
#define isKeptByThread (isTaken && lockRoute == threadRoute && programRoute == 0)

inline checkGoals() {
  reach(outlivesNode, holds && relied == extension(1) && programRoute == 0);
  reach(outlivesNewHome, holds && relied == extension(1) && isActive && !has(ofMembers, programRoute) && programRoute > 0);
  reach(outlivesAllNodes, isOpen && holds && viewChanges == 1 && !(view & below(founders)));
  reach(opensWithoutTimer, prompt && survives(0));
  reach(linkOutlivesNode, beginsOnLink && survives(1));
  reach(blockedOutlivesHome, survives(0) && isKeptByThread);
  reach(blockedReachesJoiner, beginsOnLink && survives(1) && isKeptByThread && route[threadRoute].at >= founders)
}

/* What follows from each step at once. */
inline settle() {
  ofMembers = routesOf(view);
  if :: isNewView -> installView() :: else fi;
  if
  :: holds && !relied && noGap -> /* C1 */
    printf("the program gives its lock up\n");
    checkProgress(forgone);
    hasLost = true; holds = false; programCandidate = 0; threadCandidate = 0
  :: else
  fi;
  normalizeNodes();
  normalizeClient();
  eachNode(i) { if :: has(view, i) -> watch(i) :: else fi }
  drop(joining, when(isOpen, graceElapsed));
  for (i : 0 .. LINK) { if :: isPolling(i) -> collectAnswers(i) :: else fi }
  /* Rule 6: the masters free the locks of former members, and open their trees. */
  lockRoute = (holds && isOpen && lockRoute == NONE -> FREED : lockRoute);
  twoHolders = holds && relied && lockRoute == FREED;
  assert(!twoHolders);
  checkGoals()
}

inline admit(n) {
  add(view, only(n));
  add(acting, only(n));
  add(joining, only(n));
  isNewView = true
}

inline clusterStep() {
  if
  :: d_step {
      mayChangeView && started < nodes ->
      printf("node %d joins\n", started);
      admit(started);
      started++
    }
  :: d_step {
      mayChangeView && started < nodes ->
      printf("node %d replaces all members\n", started);
      view = 0;
      admit(started);
      started++
    }
  :: d_step {
      !isActive ->
      printf("the view becomes active\n");
      isActive = true;
      acting = view;
      expire(when(!grace, base(~ofMembers)))
    }
  fi
}

inline evict(n) {
  drop(view, only(n));
  isNewView = true
}

inline nodeStep(n) {
  if
  :: memberStep(n)
  :: attachStep(n)
  :: d_step { mayOpenLink(n) -> printf("the program opens a link at node %d\n", n); openLink(n) }
  :: d_step { mayRemove(n) -> printf("node %d is evicted\n", n); evict(n) }
  :: d_step {
      /* A replaced route reports nothing to a new master. Any other reports the lock, so nothing changes. */
      mayRemove(n) && has(present & ~resumed, lockRoute) ->
      printf("node %d is evicted, with the lock's tree\n", n);
      lockRoute = NONE;
      evict(n)
    }
  :: d_step {
      leaves && mayRemove(n) ->
      printf("node %d leaves, once its base leases have expired\n", n);
      expire(base(node[n].own));
      eachNode(i) { drop(node[i].entries, (awaitLeaver -> 0 : node[n].own)) }
      drop(acting, only(n));
      evict(n)
    }
  fi
}

/* Process `me` takes the steps of node `me` and of route `me`. Once the lock is lost, only progress is left to check. */
proctype Process(byte me) provided (progress || !hasLost) {
end:
  do
  :: atomic {
      if
      :: nodeStep(me)
      :: listStep(me, (me + 1) % NODES_MAX)
      :: listStep(me, (me + 2) % NODES_MAX)
      :: listStep(me, (me + 3) % NODES_MAX)
      :: entryStep(me, 0)
      :: entryStep(me, 1)
      :: entryStep(me, 2)
      :: roundStep(me, 0)
      :: roundStep(me, 1)
      :: roundStep(me, 2)
      :: routeStep(me)
      :: renewalStep(me)
      fi;
      d_step { settle() }
    }
  od
}

proctype Environment() provided (progress || !hasLost) {
end:
  do
  :: atomic { if :: clusterStep() :: clientStep() :: linkStep() fi; d_step { settle() } }
  od
}

/* The founders begin in an active view, with the session's home at node 0. */
inline begin(isRegistered) {
  started = founders;
  view = below(founders);
  acting = view; informed = view; established = view; graceElapsed = view; done = view;
  isActive = true;
  node[0].own = only(0); present = only(0); serving = only(0);
  announced = (isRegistered -> only(0) : 0);
  registered = announced;
  for (i : 0 .. founders - 1) { node[i].entries = announced }
  relied = grantOf(0);
  holds = !idles && !opensLink;
  lockRoute = (holds -> 0 : NONE);
  if
  :: beginsOnLink -> openLink(1); linkPhase = IN_SERVICE; isRecorded = true; isOnLink = true; lockRoute = LINK
  :: else
  fi;
  ofMembers = present
}

init {
  byte n;
  atomic {
    readParameters();
    assert(nodes <= NODES_MAX && routes <= ROUTES_MAX);
    if
    :: d_step { begin(!idles) }
    :: d_step { grace -> begin(false) }
    fi;
    for (n : 0 .. NODES_MAX - 1) { run Process(n) }
    run Environment()
  }
  timeout;
  d_step {
    /* When nothing more can happen, the trees are open, and no route or entry is left. */
    checkProgress(progress && (!isOpen || present || ofAnyNode(entries)));
    /* A prompt client gets there with its lock and its last route, and before any entry expires. */
    checkProgress(prompt && holds && (!isOpen || ended))
  }
}
