/* The link, at the program (`links.ts`), at its node and at the home (`route-links.ts`). A run has at most one. */

/* Z4 */
#define needsConsent(r) (r == LINK && consentFirst && !hasConsent)
#define withholdsConsent(n, r) (r == LINK && homeConsents && has(present & ~ended & node[n].own, linkOf))

#define mayLose has((losesWhileWithholding -> resumed : serving), linkOf)

/* Z5. The home checks its record in each view, and when it writes it. */
inline checkHost() {
  add(hostLost, (homeWaits && isRecorded && !has(ofMembers, LINK) && mayLose) << linkOf);
  add(lost, hostLost)
}

#define mayOpenLink(n) (opensLink && linkPhase == UNUSED && !isTaken && !hasLost && has(resumed, programRoute) && \
  n != route[programRoute].at && has(view, n) && takesAttaches(n))

inline openLink(n) {
  linkPhase = RECORDING;
  linkOf = programRoute;
  route[LINK].at = n;
  add(node[n].own, only(LINK));
  add(present, only(LINK));
  add(serving, only(LINK))
}

/* An evicted node grants locks until the view is active. */
#define linkGrants (isLive(LINK) || has(acting & ~view, route[LINK].at))

inline linkStep() {
  if
  :: d_step {
      linkPhase == RECORDING && !isTaken && isLive(linkOf) -> /* Z1 */
      printf("the home records the link\n");
      isRecorded = true;
      linkPhase = IN_SERVICE;
      checkHost()
    }
  :: d_step {
      (linkPhase == IN_SERVICE || (linkPhase == RECORDING && !recordFirst)) && mayLock && linkGrants ->
      printf("the program gets the lock over the link\n");
      holds = true;
      isOnLink = true;
      lockRoute = LINK
    }
  :: d_step {
      linkPhase == IN_SERVICE && !isTaken && !(eraseLast && isOnLink) -> /* Z2 */
      printf("the program erases the record of the link\n");
      isRecorded = false;
      linkPhase = LEFT
    }
  :: d_step {
      /* Its connection ends, its home is lost, or the home's poll arrives. */
      isLive(LINK) ->
      printf("the link (route %d) ends\n", LINK);
      add(ended, only(LINK))
    }
  :: d_step {
      pollTellsHome && isPolling(LINK) && hears(route[linkOf].at, LINK) && isLive(linkOf) && mayLose && !has(lost, linkOf) ->
      printf("the link's round reaches the home, which sends route-lost\n");
      add(lost, only(linkOf))
    }
  :: d_step {
      needsConsent(LINK) && has(ended, LINK) && route[LINK].polled == view ->
      printf("the link ends its first round, and begins its poll\n");
      hasConsent = true;
      route[LINK].polled = 0
    }
  fi
}
