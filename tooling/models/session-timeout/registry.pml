/* A member's registry and barrier: `session-registry.ts`, `pending-entries.ts` and `reclaim-barrier.ts`. */

/* T4 and T6. The entries of former members become pending by the change of `ofMembers`. */
inline install(n) {
  if :: !keepPending -> keep(node[n].entries, routesOf(acting)) :: else fi;
  if :: !keepUnknown -> node[n].unknownOf = 0 :: else fi;
  if :: grace && acting != view -> node[n].graceOf = formerMembers :: else fi;
  node[n].listed = (listOwn -> node[n].own & (listOpenRounds -> announced : registered) : 0) | pending(n);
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
inline receiveRequest(n, r) {
  add(route[r].asked, only(n));
  if :: moveAddsEntry || !has(moving, r) -> add(node[n].entries, announced & only(r)) :: else fi;
  if
  :: has(moving, r) ->
    drop(node[n].entries, (moveKeepsHigher -> below(r) : ~only(r)));
    if :: node[n].listsDue -> add(node[n].overtaken, below(r)) :: else fi;
    some = node[n].own & below(r) & (serving | unfinished);
    drop(serving, some);
    add(unfinished, some);
    add(ended, some)
  :: else
  fi
}

/* What `ReclaimBarrier.watch` does without a timer. */
inline watch(n) {
  if
  :: has(informed, n) ->
    if
    :: has(joining, n) && joinerWaits && hasPending(n) ->
      drop(joining, only(n));
      node[n].graceOf = (grace -> formerMembers : 0)
    :: else
    fi;
    if :: node[n].graceOf || (has(graceElapsed, n) && isOpen) -> drop(joining, only(n)) :: else fi;
    add(established, isActive << n);
    add(done, (has(joining, n) || (has(graceElapsed, n) && !(awaited & node[n].own))) << n)
  :: else -> add(done, (!informedBeforeDone) << n)
  fi
}

#define runsTimers(n) (isActive && has(informed, n))
#define takesAttaches(n) (has(established, n) && !(joinerRefuses && has(joining, n)))

inline memberStep(n) {
  if
  :: d_step {
      runsTimers(n) && !has(graceElapsed, n) && !node[n].graceOf && !(graceAwaitsEntries && hasPending(n)) ->
      printf("node %d: its grace elapses\n", n);
      add(graceElapsed, only(n));
      add(awaited, unfinished & node[n].own)
    }
  :: d_step {
      runsTimers(n) && node[n].graceOf ->
      printf("node %d: the grace period ends\n", n);
      some = routesOf(node[n].graceOf);
      endBaseLeases(some);
      node[n].graceOf = 0
    }
  :: d_step {
      runsTimers(n) && node[n].unknownOf ->
      printf("node %d: the entry for unknown sessions expires\n", n);
      some = routesOf(node[n].unknownOf);
      endLeases(some);
      node[n].unknownOf = 0
    }
  fi
}

/* Links keep their order, so nothing overtakes the list of its own sender. */
#define hears(n, r) (has(view, n) && !has(node[n].listsDue, route[r].at))
#define hasRound(r) has(ofMembers & (moving | (announced & ~registered)), r)
#define isPolling(r) (has(ended, r) && (isSettled(route[r].at) || !mayPoll || !pollsAwaitEntries))
#define mayAnswer(n, r) ((pollsAwaitEntries -> has(graceElapsed, n) : isActive) && \
  !(unfinished & node[n].own & ~below(r + 1)))

inline entryStep(n, r) {
  if
  :: d_step {
      hasRound(r) && hears(n, r) && !has(route[r].asked, n) ->
      printf("node %d receives the round of route %d\n", n, r);
      receiveRequest(n, r); skip
    }
  :: d_step {
      has(unregistering & node[n].entries, r) && hears(n, r) ->
      printf("node %d removes the entry of route %d\n", n, r);
      drop(node[n].entries, only(r))
    }
  :: d_step {
      has(pending(n), r) && (runsTimers(n) || !timerAfterActivation) ->
      printf("node %d: the entry of route %d expires\n", n, r);
      drop(node[n].entries, only(r));
      if :: !has(acting, route[r].at) -> endLeases(only(r)) :: else fi; skip
    }
  :: d_step {
      isPolling(r) && hears(n, r) && !has(route[r].polled, n) && mayAnswer(n, r) ->
      printf("node %d answers the poll of route %d\n", n, r);
      add(route[r].polled, only(n))
    }
  fi
}
