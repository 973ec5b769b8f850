/* A route at its node (`registrations.ts`, `routes.ts`), and the client (`session-timeout.ts`, `session-lease.ts`). */

inline unregister(r) {
  add(unregistering, announced & only(r));
  drop(announced, only(r));
  drop(registered, only(r))
}

#define isLive(r) has((serving | unfinished) & ~ended, r)
#define count(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3))
#define isAnswered(r) (route[r].asked == view || \
  (!allRegister && !has(moving, r) && 2 * count(route[r].asked) > count(view)))

inline routeStep(r) {
  if
  :: d_step {
      idles && r == current && has((serving | replaying) & ~ended & ~announced, r) -> /* T2 */
      printf("route %d offers an extension, and begins to register\n", r);
      add(announced, only(r));
      drop(unregistering, only(r));
      route[r].asked = 0
    }
  :: d_step {
      idles && has(announced, r) && isLive(r) -> /* T3 */
      printf("route %d is unregistered\n", r);
      if :: unregisterAfterExpiry -> endExtensions(only(r)) :: else fi;
      /* The pong without an offer reaches the client ahead of any later offer. */
      if :: r == current && inheritEndsWithOffers -> inherited = 0 :: else fi;
      unregister(r)
    }
  :: d_step {
      has(confirming, r) -> /* T5 */
      printf("route %d begins its move\n", r);
      drop(confirming, only(r));
      add(moving, only(r));
      add(announced, offered & only(r));
      drop(offered, only(r));
      add(serving, emptyLedger & only(r));
      add(replaying, only(r))
    }
  :: d_step {
      hasRound(r) && isAnswered(r) ->
      printf("route %d ends its round\n", r);
      add(registered, announced & only(r));
      drop(moving, only(r))
    }
  :: d_step {
      has(replaying & ~moving, r) ->
      printf("route %d finishes its replay\n", r);
      add(serving, only(r));
      lockRoute = (holds && (lockRoute == NONE || lockRoute < r) -> r : lockRoute)
    }
  :: d_step {
      isLive(r) ->
      printf("route %d: its recorded lease expires\n", r);
      add(ended, only(r));
      endBaseLeases(only(r));
      /* The node does not wait for the extension of a serving route without locks. */
      if :: holds || !has(serving, r) -> endExtensions(only(r)) :: else fi; skip
    }
  :: d_step {
      has(ended, r) && route[r].polled == view ->
      printf("route %d ends its poll, and its locks are freed\n", r);
      checkSafety(lockRoute == r);
      drop(serving, only(r));
      drop(unfinished, only(r));
      unregister(r)
    }
  fi
}

#define mayAttach(n) (!hasLost && newest + 1 < routes && takesAttaches(n))

inline attach(n, asks) {
  newest++;
  printf("the client attaches route %d at node %d (asks for an extension: %d)\n", newest, n, asks);
  route[newest].at = n;
  add(node[n].own, only(newest));
  add(unfinished, only(newest));
  add(offered, asks << newest);
  mayConfirm = true;
  hasOffer = asks
}

/* T5 */
inline confirm(isEmpty) {
  printf("the client confirms route %d (empty ledger: %d)\n", newest, isEmpty);
  current = newest;
  mayConfirm = false;
  hasBaseLease = true;
  add(confirming, only(current));
  add(emptyLedger, isEmpty << current);
  inherited = (idles && !isEmpty && (hasOffer || !inheritNeedsOffer) -> extension : 0);
  if
  :: !hasOffer || (isEmpty && emptyInheritsNothing) -> extension = 0
  :: else ->
    if :: extension && inheritWithinOffer -> add(extension, only(current)) :: else fi;
    if :: !inheritWithinOld -> extension = only(current) :: else fi
  fi;
  skip
}

/* A late `registered` or pong gives no more than a prompt one, so neither is ever in flight. */
#define mayRely has((offerAwaitsRound -> registered : announced) & ~ended, current)

inline clientStep() {
  if
  :: d_step {
      !hasLost && mayRely && extension != only(current) ->
      printf("the client relies on the extension of route %d\n", current);
      extension = only(current)
    }
  :: d_step {
      !hasLost && inherited && !extension && has((offered | announced) & ~ended, current) ->
      printf("the client counts a later offer of route %d, up to its last extension\n", current);
      extension = inherited | only(current)
    }
  :: d_step {
      !hasLost && !holds && has(serving & ~ended, current) ->
      printf("the client gets the lock\n");
      holds = true;
      lockRoute = current
    }
  :: d_step { mayConfirm -> confirm(false) }
  :: d_step { mayConfirm && !holds -> confirm(true) }
  fi
}
