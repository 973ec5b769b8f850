/*
 * The session timeout: rules T1 to T7 of `packages/session/docs/failover.md`, on top of its rules 1 to 6.
 * `src/session-timeout.ts` declares the bounds, rules and goals.
 *
 * There is no clock. A timer may fire at any moment, and ends exactly those leases that it is sure to outlast. The
 * client relies on every other lease for ever. A crashed, paused or partitioned process takes no step.
 */
#include "parameters.pml"
#include "state.pml"
#include "registry.pml"
#include "route.pml"

#define mayChangeView (viewChanges < maxChanges)
#define mayRemove(n) (mayChangeView && has(view, n) && view != only(n))

/* The choices within one step. They are 0 between steps. */
bit isNewView, isMasterLost;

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
  eachNode(i) {
    if
    :: has(view, i) -> install(i)
    :: else -> node[i].entries = 0; node[i].unknownOf = 0; node[i].graceOf = 0; node[i].listsDue = 0; node[i].overtaken = 0
    fi
  }
  /* A new master learns of the lock only from a serving route. */
  if :: isMasterLost -> lockRoute = NONE :: else fi;
  eachRoute(i) {
    route[i].asked = 0;
    route[i].polled = 0;
    if :: isMasterLost && holds && has(serving & ofMembers, i) -> lockRoute = i :: else fi
  }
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
  isNewView = false;
  isMasterLost = false
}

/* Keeps the sets consistent, and clears what nobody reads again, so that equivalent states are equal. */
inline normalize() {
  keep(established, acting);
  keep(joining, acting);
  keep(serving, ofMembers);
  keep(unfinished, ofMembers & ~serving);
  keep(ended, serving | unfinished);
  keep(awaited, unfinished);
  keep(confirming, unfinished & ~ended);
  keep(replaying, unfinished & ~ended);
  keep(offered, unfinished & ~ended);
  keep(emptyLedger, confirming);
  keep(moving, ofMembers);
  keep(announced, ofMembers);
  keep(registered, ofMembers);
  keep(hasOffer, mayConfirm);
  eachRoute(i) {
    route[i].asked = (hasRound(i) -> route[i].asked : 0);
    route[i].polled = (has(ended, i) -> route[i].polled : 0)
  }
  some = ofAnyNode(listsDue);
  keep(hasInformedList, some != 0);
  eachNode(i) { if :: !has(some, i) -> node[i].listed = 0; node[i].listedUnknownOf = 0 :: else fi }
  keep(unregistering, ofAnyNode(entries) | ofAnyNode(listed))
}

/* What follows from each step at once. */
inline settle() {
  ofMembers = routesOf(view);
  if :: isNewView -> installView() :: else fi;
  if
  :: holds && !hasBaseLease && !extension ->
    printf("the client gives its lock up\n");
    hasLost = true; holds = false; mayConfirm = false; lockRoute = NONE
  :: else
  fi;
  normalize();
  eachNode(i) { if :: has(view, i) -> watch(i) :: else fi }
  /* Rule 6: the masters free the locks of former members, and open their trees. */
  checkSafety(isOpen && !has(ofMembers, lockRoute));
  reach(outlivesNode, holds && !hasBaseLease && current == 0);
  /* Any timer for node 0 would have ended its extension. */
  reach(opensWithoutTimer, isOpen && holds && !has(view, 0) && has(extension, 0));
  reach(outlivesAllNodes, isOpen && holds && viewChanges == 1 && !(view & below(founders)))
}

inline admit(set) {
  add(view, set);
  add(acting, set);
  add(joining, set);
  isNewView = true
}

inline clusterStep() {
  if
  :: d_step {
      mayChangeView && started < nodes ->
      printf("node %d joins\n", started);
      admit(only(started));
      started++
    }
  :: d_step {
      mayChangeView && started < nodes ->
      printf("node %d replaces all members\n", started);
      view = 0;
      admit(only(started));
      started++;
      isMasterLost = true
    }
  :: d_step {
      !isActive ->
      printf("the view becomes active\n");
      isActive = true;
      acting = view;
      if :: !grace -> endBaseLeases(~ofMembers) :: else fi; skip
    }
  fi
}

inline evict(n) {
  printf("node %d is evicted (with the lock's tree: %d)\n", n, isMasterLost);
  drop(view, only(n));
  isNewView = true
}

inline nodeStep(n) {
  if
  :: memberStep(n)
  :: d_step { mayAttach(n) -> attach(n, true) }
  :: d_step { idles && mayAttach(n) -> attach(n, false) }
  :: d_step { mayRemove(n) -> evict(n) }
  :: d_step { mayRemove(n) -> isMasterLost = true; evict(n) }
  :: d_step {
      leaves && mayRemove(n) ->
      printf("node %d leaves, once its base leases have expired\n", n);
      endBaseLeases(node[n].own);
      eachNode(i) { drop(node[i].entries, (awaitLeaver -> 0 : node[n].own)) }
      drop(view, only(n));
      drop(acting, only(n));
      isNewView = true
    }
  fi
}

inline listStep(n, from) {
  d_step {
    has(node[n].listsDue, from) ->
    printf("node %d receives the list of node %d\n", n, from);
    receiveList(n, from); skip
  }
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
      :: routeStep(me)
      fi;
      d_step { settle() }
    }
  od
}

proctype Environment() provided (progress || !hasLost) {
end:
  do
  :: atomic { if :: clusterStep() :: clientStep() fi; d_step { settle() } }
  od
}

/* The founders begin in an active view, with the session at node 0. Unless it idles, it holds the lock. */
inline begin(isRegistered) {
  started = founders;
  view = below(founders);
  acting = view; informed = view; established = view; graceElapsed = view; done = view;
  isActive = true;
  node[0].own = only(0); ofMembers = only(0); serving = only(0);
  hasBaseLease = true;
  holds = !idles;
  lockRoute = (holds -> 0 : NONE);
  extension = (isRegistered -> only(0) : 0);
  announced = extension; registered = extension;
  for (i : 0 .. founders - 1) { node[i].entries = extension }
  skip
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
    for (n : 0 .. (nodes > routes -> nodes : routes) - 1) { run Process(n) }
    run Environment()
  }
  /* When nothing more can happen, the trees are open, and no route or entry is left. */
  timeout;
  d_step { checkProgress(progress && (!isOpen || serving || unfinished || ofAnyNode(entries))) }
}
