/* A route at its node, and its rounds: `routes.ts`, `registrations.ts`, `route-calls.ts` and `lifetimes.ts`. */

inline unregister(set) {
  add(unregistering, announced & (set));
  drop(announced, set);
  drop(registered, set)
}

/* Rule 2. The node forgets the records of these routes, frees nothing, and polls. */
inline replace(set) {
  some = set;
  drop(behind, some & ~ended);
  drop(serving, some);
  drop(withholding, some);
  add(ended, some)
}

/* C2. The route's own `lease` now lasts as long as the one that the client has kept. */
inline beginFailover(r, lease) {
  route[r].coveredBy = lease;
  route[r].asked = 0;
  drop(waiting, only(r));
  drop(behind, only(r));
  add(failingOver, only(r));
  add(serving, emptyLedger & only(r));
  add(replaying, ~emptyLedger & only(r))
}

#define hasRound(r) has(ofMembers & (failingOver | (announced & ~registered)), r)
#define count(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3))
#define isAnswered(r) (route[r].asked == view || \
  (!allRegister && !has(failingOver, r) && 2 * count(route[r].asked) > count(view)))
#define hasLink(r) (isRecorded && linkOf == r)
#define needsExtension(r) (!has(serving, r) || lockRoute == r || (linkNeedsExtension && hasLink(r)))

inline routeStep(r) {
  if
  :: d_step {
      r != LINK && isLive(r) && has((waiting | ~behind) & ~announced, r) && r == ownerRoute -> /* T2 */
      printf("route %d offers an extension, and begins to register\n", r);
      add(announced, only(r));
      drop(unregistering, only(r));
      route[r].asked = 0;
      offer = (!offerStaysWithRoute && !isTaken -> extension(only(r)) : offer)
    }
  :: d_step {
      idles && has(announced, r) && isLive(r) -> /* T3 */
      printf("route %d is unregistered\n", r);
      expire(when(unregisterAfterExpiry, extension(only(r))));
      unregister(only(r))
    }
  :: d_step {
      has(waiting, r) ->
      printf("route %d begins its failover round, under its base lease\n", r);
      beginFailover(r, when(awaitsLease, base(only(r))))
    }
  :: d_step {
      has(waiting & registered, r) && route[r].kept -> /* T5 */
      printf("route %d begins its failover round, under its extension\n", r);
      beginFailover(r, extension(only(r)))
    }
  :: d_step {
      hasRound(r) && isAnswered(r) ->
      printf("route %d ends its round\n", r);
      add(registered, announced & only(r));
      drop(failingOver, only(r))
    }
  :: d_step {
      has(replaying & ~failingOver, r) -> /* Rule 3 */
      printf("route %d reclaims the ledger\n", r);
      drop(replaying, only(r));
      if :: withholds -> add(withholding, only(r)) :: else -> add(serving, only(r)) fi;
      lockRoute = (holds && has(only(NONE) | lowerThan(r), lockRoute) -> r : lockRoute)
    }
  :: d_step {
      has(withholding & ~ended, r) ->
      printf("route %d gets the give-up of a revoked lock, and serves\n", r);
      drop(withholding, only(r));
      add(serving, only(r))
    }
  :: d_step {
      r != LINK && isLive(r) && !(prompt && has(only(ownerRoute) | candidates, r)) ->
      printf("route %d: its recorded lease expires\n", r);
      add(ended, only(r));
      expire(base(only(r)) | when(needsExtension(r), extension(only(r))))
    }
  :: d_step {
      has(ended, r) && route[r].polled == view && !needsConsent(r) -> /* Rule 5 */
      printf("route %d ends its poll, and its locks are freed\n", r);
      /* The poll of a route that has caught up also ends those of this node's lower routes. */
      some = (has(behind, r) && behindCoversNone -> 0 : ended & node[route[r].at].own & lowerThan(numberOf(r)));
      add(some, only(r));
      lockRoute = (has(some, lockRoute) -> FREED : lockRoute);
      drop(present, some);
      unregister(some)
    }
  fi
}

inline roundStep(n, r) {
  d_step {
    hasRound(r) && hears(n, r) && !has(route[r].asked, n) ->
    printf("node %d receives the round of route %d\n", n, r);
    add(route[r].asked, only(n));
    updateEntries(n, r);
    replace(when(has(failingOver, r), present & node[n].own & lowerThan(r)))
  }
}

#define mayAnswer(n, r) ((pollsAwaitEntries -> has(graceElapsed, n) : isActive) && \
  !(pollsAwaitHigher && (present & ~serving & node[n].own & higherThan(numberOf(r)))) && !withholdsConsent(n, r))

/* Rule 5. Members answer as soon as they may, because a later answer could only delay the end of the poll. */
inline collectAnswers(r) {
  eachNode(j) {
    if
    :: hears(j, r) && !has(route[r].polled, j) && mayAnswer(j, r) ->
      printf("node %d answers the poll of route %d\n", j, r);
      add(route[r].polled, only(j))
    :: else
    fi
  }
}
