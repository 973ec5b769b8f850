/* How a process stops being a member, and how it starts a cluster. */

/* The next incarnation knows nothing but the note. Anybody may get the proof of death, as through the journal. */
inline restart(n, isStepDown) {
  restarted++;
  dead = dead | node[n].self;
  note[n].view = node[n].view;
  note[n].serial = node[n].serial;
  note[n].isOwn = isStepDown;
  note[n].hadPeers = !within(own(n).members | own(n).ghosts, onHost(n));
  note[n].proposedPeers = !within(node[n].proposed, onHost(n));
  node[n].clientsIn = (acts(n) -> node[n].worksIn : node[n].clientsIn);
  node[n].clientsOf = (acts(n) -> node[n].self : node[n].clientsOf);
  node[n].self = node[n].self << NODES_MAX;
  node[n].view = NONE;
  node[n].worksIn = NONE;
  node[n].proposed = 0;
  node[n].serial = 0;
  node[n].freshFor = 0;
  node[n].ceiling = 0;
  node[n].shortWait = 0;
  node[n].halfMoved = false;
  node[n].isSupported = false
}

/* bootstrap.ts: `entryByRecordAt` */
#define earlierOutage (record.isActive || !earlierMs -> 0 : stored.longest)
#define isOutwaited (record.quietFor + !soleMemberAt >= larger(outageOf(stored), earlierOutage))
#define areAllHarmless \
  ((allHarmlessAt -> areHarmless(stored.members) : (stored.members & harmless) != 0) && \
  (record.isActive || !mayGhostsAct || isSlowWaitOver(stored)))
#define recordAllows (stored.members == 0 -> unchangedFor >= putBackMs : isOutwaited || areAllHarmless)

/* former-membership.ts */
#define noted(n) views[note[n].view]
#define covers(number, itsSerial, n) \
  (number != NONE && (views[number].cluster == noted(n).cluster || !continuesCluster) && \
  (views[number].epoch == noted(n).epoch -> itsSerial >= note[n].serial || !continuesSerial : \
  views[number].epoch > noted(n).epoch || !continuesEra))
#define noteCounts(n) (note[n].view != NONE && formerMembership && (note[n].isOwn && ownNote || \
  noteInFiles && (note[n].hadPeers || note[n].proposedPeers && noteProposal)))
#define formerWait(n) (formerOutage || note[n].proposedPeers -> OUTAGE : larger(outageOf(noted(n)), noted(n).longest))
/* With `downtime`, the host may have seen the record at any earlier time. */
#define isFormerOver(n) (downtime && !unbrokenWatch || (ownWatch -> unchangedFor : record.quietFor) >= formerWait(n))
/* former-cluster.ts */
#define survivors(n) ((noted(n).members | noted(n).ghosts) & ~onHost(n))
#define canEvict(n) (downtime && stored.members != 0 && survivors(n) != 0)
#define mayLackAdmission(n) (openAdmission && note[n].proposedPeers && note[n].view == record.view)

/* A record that continues the note may still be a backup, unless only this host could have written the next view. */
#define mayHaveGoneOn(n) (stored.cluster == noted(n).cluster && stored.members != 0 && \
  !(note[n].view == record.view && (count(stored.members) == 1 || !onlyWriter)))
#define isFullyWatched \
  ((continuedWatch -> unchangedFor : record.quietFor) >= (continuedOutage -> OUTAGE : outageOf(stored)))
#define isProvenOver (areAllHarmless && (stored.members & withheld) == 0)
#define noteAllows(n) (!noteCounts(n) || \
  (continues -> !mayHaveGoneOn(n) || isFullyWatched || downtime || isProvenOver : \
  isFormerOver(n) || canEvict(n) || !noteBeforeDeaths && record.view != NONE && areAllHarmless))

inline findContinuation(n) {
  continues = covers(record.view, record.serial, n) && !mayLackAdmission(n);
  v = stored.cluster;
  do
  :: v != NONE ->
    continues = continues || covers(views[v].predecessor, views[v].predecessorSerial, n);
    v = views[views[v].predecessor].cluster
  :: else -> break
  od
}

/* register.ts: a host shares no proof of death beside a record that lacks what it knows. */
inline findWithheld() {
  withheld = 0;
  eachNode(j) {
    findContinuation(j);
    if
    :: withholdDeaths && (isMember(j) -> lacks(j) : noteCounts(j) && !continues) ->
      withheld = withheld | onHost(j)
    :: else
    fi
  }
}

/*
 * The assumption: a node that cannot know of a loss does not start a cluster while others may act on lost writes.
 * It uses no rule, so that a mutation cannot move it.
 */
#define isNewNode(n) (!note[n].isOwn && !note[n].hadPeers && !note[n].proposedPeers)
#define leftBeforeBackup(n) \
  (note[n].view < backup.view || note[n].view == backup.view && note[n].serial == 0)
#define hasMembers (isMember(0) || isMember(1) || isMember(2))
#define isAssumedAway(n) (noNewNode && lostWritesFor > 0 && \
  (isNewNode(n) || leftBeforeBackup(n) && noted(n).cluster != lostCluster))

inline startCluster(n) {
  lastView++;
  printf("node %d starts a cluster with view %d\n", n, lastView);
  reach(bootstrap, lastView == 1);
  reach(takeoverByOutage, record.view != NONE && dead == 0);
  reach(takeoverByDeaths, record.view != NONE && !isOutwaited);
  reach(formerMemberStarts, noteCounts(n) && !continues && hasMembers);
  reach(continuedByPredecessor, noteCounts(n) && !isFormerOver(n) && stored.cluster != noted(n).cluster);
  reach(endedNoteIgnored, note[n].view != NONE && !continues && !isFormerOver(n));
  newest.cluster = lastView;
  newest.epoch = stored.epoch + 1;
  newest.members = node[n].self;
  newest.predecessor = record.view;
  newest.predecessorSerial = record.serial;
  if
  :: downtime && unwatchedMs && noteCounts(n) && continues && mayHaveGoneOn(n) && !isProvenOver ->
    newest.ghosts = stored.members;
    newest.widest = count(stored.members);
    newest.longest = OUTAGE - unchangedFor;
    eachNode(i) { newest.slowWait[i] = isOn(newest.ghosts, i) * newest.longest }
  :: awaitSurvivors && noteCounts(n) && !continues && !isFormerOver(n) && canEvict(n) ->
    newest.ghosts = stored.members | survivors(n);
    newest.widest = count(stored.members);
    newest.longest = formerWait(n) - unchangedFor;
    eachNode(i) { newest.slowWait[i] = isOn(newest.ghosts, i) * newest.longest }
  :: else
  fi;
  write(n, lastView, true)
}
