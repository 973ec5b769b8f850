/* The program (`failover.ts`, `session-lease.ts`) and its thread (`keepalive-session.ts`, `session-memory.ts`). */

/* A late pong gives no more than a prompt one, so none is ever in flight. */
#define grantOf(r) (base(only(r)) | extension((registered | when(!offerAwaitsRound, announced)) & only(r)))
#define anyKept (route[1].kept | route[2].kept)
#define isNews(granted, isSeen) ((granted) & (~relied | anyKept | (isSeen -> 0 : ~unseen)))
/* The program publishes its lease before it lets the thread take over, which then reads it. */
#define isPublished (!thread || (readsProgramLease && threadRoute == NONE))

/* A new grant may outlast whatever a `confirm` has stated. */
inline rely(granted, isSeen) {
  some = granted;
  add(relied, some);
  unseen = (isSeen -> unseen & ~some : unseen | some);
  eachRoute(j) { drop(route[j].kept, some) }
  skip
}

inline renewalStep(r) {
  if
  :: d_step {
      programRuns && isLive(r) && (r == programRoute || (r < programRoute && !ignoresEarlierGrants)) &&
      (!isTaken || !readsNoOldRoute) && isNews(grantOf(r), isPublished) ->
      printf("route %d renews the lease for the program\n", r);
      rely(grantOf(r), isPublished)
    }
  :: d_step {
      /* C9. The program takes only renewals of the version that it has confirmed last. */
      thread && !hasLost && !isTaken && isLive(r) && (r == programRoute || (r < programRoute && !checksVersion)) &&
      isNews(grantOf(r) | when(!recordsRenewal, UNRECORDED), true) ->
      printf("route %d renews the lease over the side connection\n", r);
      rely(grantOf(r) | when(!recordsRenewal, UNRECORDED), true)
    }
  :: d_step {
      /* Without this rule, the thread begins its next block with no more than the program has published. */
      thread && !remembersRenewals && programRuns && !isTaken && isLive(r) && r == programRoute &&
      isNews(grantOf(r), false) ->
      printf("route %d renews the lease over the side connection after the program's turn, and the thread stops\n", r);
      rely(grantOf(r), false)
    }
  :: d_step {
      isTaken && threadHasSession && r == threadRoute && r != programRoute && isLive(r) && isNews(grantOf(r), true) ->
      printf("route %d renews the lease for the thread\n", r);
      rely(grantOf(r), true);
      if
      :: offer && has(registered, r) ->
        printf("the program takes that for the registration of its own route's offer\n");
        rely(offer, false)
      :: else
      fi;
      skip
    }
  fi
}

/* A prompt client fails over only when it has to, and only to a member. Z3 is the second reason. */
#define mustFailOver (!has(ofMembers, ownerRoute) || (lossFailsOver && has(lost, ownerRoute)))
#define mayAttach(n) (newest + 1 < routes && takesAttaches(n) && \
  (!prompt || (mustFailOver && !candidates && has(view, n))))

/* Both threads draw the number from the shared word. */
inline attach(n, candidate) {
  newest++;
  candidate = only(newest);
  route[newest].at = n;
  add(node[n].own, candidate);
  add(present, candidate);
  add(behind, candidate);
  add(unexpired, candidate)
}

inline attachStep(n) {
  if
  :: d_step {
      programRuns && mayAttach(n) ->
      printf("the program attaches route %d at node %d\n", newest + 1, n);
      attach(n, programCandidate)
    }
  :: d_step {
      threadHasSession && mayAttach(n) ->
      printf("the thread attaches route %d at node %d\n", newest + 1, n);
      attach(n, threadCandidate)
    }
  fi
}

#define routeIn(candidate) (candidate >> 1) /* Candidates are routes 1 and 2. */

/* C2. A slow `confirm` is like a long wait for the lease, so it arrives at once. */
inline sendConfirm(r, isEmpty, known) {
  route[r].kept = (isEmpty || !statesLease -> 0 : known);
  add(waiting, only(r));
  add(emptyLedger, (isEmpty || (isOnLink && !reclaimsLink)) << r)
}

/* A ledger without the lock may still have an unanswered request. */
inline confirmByProgram(isEmpty) {
  reach(takesBack, holds && lockRoute == threadRoute && threadRoute != programRoute);
  programRoute = routeIn(programCandidate);
  printf("the program confirms route %d (empty ledger: %d)\n", programRoute, isEmpty);
  sendConfirm(programRoute, isEmpty, relied);
  forgone = (holds && !keepsLease -> relied : 0);
  relied = (isEmpty || !keepsLease -> 0 : relied);
  isTaken = false;
  if :: stopsAfterTakeBack -> threadRoute = NONE; threadCandidate = 0; copyHolds = false; unseen = 0 :: else fi;
  rely(base(unexpired & programCandidate), isPublished);
  programCandidate = 0;
  offer = 0;
  isOnLink = false;
  linkPhase = (linkPhase == UNUSED -> UNUSED : LEFT)
}

inline clientStep() {
  if
  :: d_step { programRuns && programCandidate -> confirmByProgram(false) }
  :: d_step { programRuns && programCandidate && !holds -> confirmByProgram(true) }
  :: d_step {
      mayLock && has(resumed & ~ended, programRoute) ->
      printf("the program gets the lock at its home\n");
      holds = true;
      lockRoute = programRoute
    }
  :: d_step {
      idles && programRuns && holds && !isTaken ->
      printf("the program unlocks\n");
      holds = false
    }
  :: d_step {
      thread && takesOver && !hasLost && threadRoute == NONE -> /* C10 */
      printf("the thread takes the session over\n");
      isTaken = true;
      threadRoute = programRoute;
      copyHolds = holds && logsGrant
    }
  :: d_step {
      threadHasSession && threadCandidate ->
      threadRoute = routeIn(threadCandidate);
      printf("the thread confirms route %d (empty ledger: %d)\n", threadRoute, !copyHolds);
      sendConfirm(threadRoute, !copyHolds, relied & ~unseen);
      rely(when(isTaken, base(unexpired & threadCandidate)), true);
      threadCandidate = 0
    }
  fi
}
