/* A member's registry and barrier: `session-registry.ts`, `pending-entries.ts` and `reclaim-barrier.ts`. */

/* T4 and T6. The entries of former members become pending by the change of `ofMembers`. */
inline install(n) {
  if :: !keepPending -> keep(node[n].entries, routesOf(acting)) :: else fi;
  if :: !keepUnknown -> node[n].unknownOf = 0 :: else fi;
  if :: grace && acting != view -> node[n].graceOf = formerMembers :: else fi;
  node[n].listed = when(listOwn, node[n].own & announced) | pending(n);
  node[n].listedUnknownOf = node[n].unknownOf;
  node[n].listsDue = view;
  node[n].overtaken = 0
}

#define currentIn(n, from) (node[from].listed & ~(filterLists -> node[n].overtaken : 0))

inline receiveList(n, from) {
  drop(node[n].listsDue, only(from));
  if :: listReplaces -> drop(node[n].entries, node[from].own) :: else fi;
  add(node[n].entries, currentIn(n, from) & node[from].own);
  if
  :: !has(informed, n) ->
    if :: adoptPending -> add(node[n].entries, currentIn(n, from)) :: else fi;
    if :: adoptUnknown -> add(node[n].unknownOf, node[from].listedUnknownOf) :: else fi;
    checkProgress(pending(n) & node[n].overtaken)
  :: else
  fi;
  if
  :: node[n].listsDue == 0 || (!allLists && from != n) ->
    if :: !hasInformedList && awaitUnknown -> node[n].unknownOf = formerMembers :: else fi; /* T7 */
    add(informed, only(n));
    node[n].overtaken = 0
  :: else
  fi
}

/* T2 and T5. The request of a forgotten or unregistered route carries no entry. */
inline updateEntries(n, r) {
  if :: failoverAddsEntry || !has(failingOver, r) -> add(node[n].entries, announced & only(r)) :: else fi;
  if
  :: has(failingOver, r) && failoverRemovesLower ->
    drop(node[n].entries, (failoverKeepsHigher -> below(r) : ~only(r)));
    if :: node[n].listsDue -> add(node[n].overtaken, below(r)) :: else fi
  :: else
  fi
}

/* What `ReclaimBarrier.watch` does without a timer. A delay would only make the member wait for more routes. */
inline watch(n) {
  if
  :: has(informed, n) ->
    if
    :: has(joining, n) && joinerWaits && hasPending(n) ->
      drop(joining, only(n));
      node[n].graceOf = (grace -> formerMembers : 0)
    :: else
    fi;
    if :: node[n].graceOf -> drop(joining, only(n)) :: else fi;
    if
    :: isActive && !has(graceElapsed, n) && !node[n].graceOf && !(graceAwaitsEntries && hasPending(n)) -> /* Rule 4 */
      printf("node %d: its grace elapses\n", n);
      add(graceElapsed, only(n));
      add(awaited, unfinished & node[n].own)
    :: else
    fi;
    add(established, isActive << n);
    add(done, (has(joining, n) || (has(graceElapsed, n) && !(awaited & node[n].own))) << n)
  :: else -> add(done, (!informedBeforeDone) << n)
  fi
}

#define runsTimers(n) (isActive && has(informed, n))
#define takesAttaches(n) (has(established, n) && !(joinerRefuses && has(joining, n)))
/* Messages between two nodes keep their order, so nothing overtakes the list of its own sender. */
#define hears(n, r) (has(view, n) && !has(node[n].listsDue, route[r].at))

inline memberStep(n) {
  if
  :: d_step {
      runsTimers(n) && node[n].graceOf ->
      printf("node %d: the grace period ends\n", n);
      expire(base(routesOf(node[n].graceOf)));
      node[n].graceOf = 0
    }
  :: d_step {
      runsTimers(n) && node[n].unknownOf ->
      printf("node %d: the entry for unknown sessions expires\n", n);
      expire(leases(routesOf(node[n].unknownOf)));
      node[n].unknownOf = 0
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

inline entryStep(n, r) {
  if
  :: d_step {
      has(unregistering & node[n].entries, r) && hears(n, r) ->
      printf("node %d removes the entry of route %d\n", n, r);
      drop(node[n].entries, only(r))
    }
  :: d_step {
      has(pending(n), r) && (runsTimers(n) || !timerAfterActivation) && !prompt ->
      printf("node %d: the entry of route %d expires\n", n, r);
      drop(node[n].entries, only(r));
      expire(leases(only(r) & ~routesOf(acting)))
    }
  fi
}
