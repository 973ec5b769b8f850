/* What a member does: it writes, installs and activates views. */

/* write-visibility.ts */
#define isOlder(n) (stored.cluster != own(n).cluster || stored.epoch < own(n).epoch)
#define lacks(n) (isOlder(n) || stored.epoch == own(n).epoch && record.serial < node[n].serial)
#define mayRewrite(n) (isMember(n) && lacks(n) && (hasLease(n) || !isOlder(n) || !mayPutBack))

/* requests.ts. A successful compare-and-swap is one step with the read that it expects. */
#define isNewTo(n, view) (has(view.members, n) && \
  (isMember(n) -> view.cluster == own(n).cluster && view.epoch > own(n).epoch : true))
#define mayWrite(n) (isMember(n) && !lacks(n) && \
  (has(stored.members, n) -> stored.epoch == own(n).epoch || !compareAndSwap : !checkMembership))

inline install(n, number) {
  node[n].shortWait = (shortRule && !within(views[number].ghosts, own(n).ghosts) -> ALONE : node[n].shortWait);
  node[n].view = number;
  node[n].proposed = 0;
  node[n].ceiling = (shortenOutage -> smaller(node[n].ceiling, outageOf(own(n))) : node[n].ceiling);
  own(n).installedBy = own(n).installedBy | node[n].self;
  note[n].view = NONE;
  note[n].serial = 0;
  note[n].isOwn = false;
  note[n].hadPeers = false;
  note[n].proposedPeers = false
}

inline write(n, number, isAcknowledged) {
  record.view = number;
  record.isActive = stored.isActive;
  record.serial = record.serial || node[n].serial || backup.view != NONE;
  record.quietFor = (unchangedSince -> 0 : record.quietFor);
  unchangedFor = 0;
  lostWritesFor = 0;
  lostCluster = NONE;
  if
  :: isAcknowledged ->
    if
    :: node[n].view != record.view -> install(n, record.view)
    :: else
    fi;
    node[n].serial = record.serial;
    node[n].freshFor = OUTAGE
  :: else ->
    printf("  the acknowledgement is lost\n");
    node[n].proposed = node[n].proposed | stored.members & ~own(n).members
  fi
}

/* plan.ts. Any member may evict any others at any time: failure detection and leadership are not trusted. */
#define carries(n, rule) (!own(n).isActive && rule)

inline planView(n, next) {
  lastView++;
  newest.members = next;
  newest.cluster = own(n).cluster;
  newest.epoch = own(n).epoch + 1;
  newest.ghosts = own(n).members & ~newest.members;
  newest.stayed = newest.members & (own(n).isActive -> own(n).members : own(n).stayed);
  newest.widest = larger(count(own(n).members), carries(n, carryWidest) * own(n).widest);
  newest.longest = larger(outageOf(own(n)), carries(n, carryLongest) * own(n).longest);
  eachNode(i) {
    newest.slowWait[i] = (isOn(newest.ghosts, i) -> newest.longest : carries(n, carryGhosts) * own(n).slowWait[i])
  }
  newest.ghosts = newest.ghosts | carries(n, carryGhosts) * own(n).ghosts;
  printf("node %d writes view %d with the hosts", n, lastView);
  eachNode(i) {
    if
    :: isOn(newest.members, i) -> printf(" %d", i)
    :: else
    fi
  }
  printf("\n")
}

/* dead-processes.ts. Without `deathOf`, the proof is about a name, and so covers the next incarnation. */
#define proven (harmlessAt -> harmless : dead)
#define areHarmless(set) within(set, (deathOf -> proven : proven | proven << NODES_MAX))

/* ghosts.ts */
#define isOver(view, n) (view.slowWait[n] <= !outwaitGhosts || areHarmless(view.ghosts & onHost(n)))
#define isSlowWaitOver(view) (isOver(view, 0) && isOver(view, 1) && isOver(view, 2))
#define isQuickWaitOver(view) \
  ((2 * count(view.stayed) >= view.widest || !keepsHalf) && (view.grantsExpired || !grantsToGhosts))
#define isShortWaitOver(n) (shortRule && node[n].shortWait <= !evictedAt && \
  (has(own(n).stayed, n) || node[n].halfMoved || !wasInAll))
#define mayActivate(n) (isMember(n) && !own(n).isActive && \
  (own(n).installedBy == own(n).members || !installBarrier) && \
  (isQuickWaitOver(own(n)) || isShortWaitOver(n) || isSlowWaitOver(own(n))))

inline activate(n) {
  printf("view %d becomes active\n", node[n].view);
  reach(quickWait, !isSlowWaitOver(own(n)));
  reach(slowWait, 2 * count(own(n).stayed) < own(n).widest && dead == 0 && hasLease(n));
  reach(minorityFirst, !isQuickWaitOver(own(n)) && !isSlowWaitOver(own(n)));
  reach(newcomerFirst, !isQuickWaitOver(own(n)) && !isSlowWaitOver(own(n)) && own(n).stayed == 0);
  reach(rejoin, count(own(n).members) > 1 && node[n].self >> NODES_MAX != 0);
  own(n).isActive = true;
  /* Nothing reads these again. Clearing them merges states. */
  own(n).grantsExpired = false;
  own(n).stayed = 0;
  own(n).widest = 0;
  eachNode(i) {
    node[i].worksIn = (node[i].view == node[n].view -> node[n].view : node[i].worksIn)
  }
}
