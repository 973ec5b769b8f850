/*
 * Membership on a store. Any enabled step may come next, and none must. That covers partitions, pauses and
 * outages of the store. `src/store-membership.ts` declares the bounds, rules, assumptions and goals.
 */
#include "parameters.pml"
#include "state.pml"
#include "member.pml"
#include "non-member.pml"

/* Symmetry: of the nodes that begin alike, the first writes the first new view. */
#define mayAddView(n) (lastView < maxViews && (lastView > (running > 0) || n == 0 || n == running))
/* With `cutOff`, the loss may come at any time. The next write is then a non-member's, for which one view is left. */
#define hasStore (!cutOff || !wasLost)
#define mayPlan(n) (mayAddView(n) && mayWrite(n) && hasStore && lastView + cutOff < maxViews)
#define mayStart(n) (!isMember(n) && mayAddView(n) && !has(stored.members, n) && (!cutOff || wasLost) && \
  (!leaver || n == leaver))
#define mayAdmit(n, m) (m < nodes && (!leaver || m != leaver) && !isMember(m) && !has(own(n).members | own(n).ghosts, m))
#define without(n, m) (own(n).members & ~onHost(m))
#define mayHear(n, number) (number <= lastView && views[number].installedBy != 0 && isNewTo(n, views[number]) && \
  (isMember(n) || views[number].cluster == stored.cluster))

/* The running incarnation is in some view, but has not installed the stored one. */
#define lags(n) (node[n].view != record.view && \
  has(views[1].members | views[2].members | views[3].members | views[4].members | views[5].members, n))
#define mayLose (losses > wasLost && record.view != NONE && (!leaver || backup.view != NONE) && \
  !(noLossInViewChange && !cutOff && (lags(0) || lags(1) || lags(2))))

/* The choices within one step. They are 0 between steps. */
short choice;
bit isAcked;

inline copy(from, to) {
  to.view = from.view;
  to.serial = from.serial;
  to.isActive = from.isActive;
  to.quietFor = from.quietFor
}

inline loseWrites() {
  lostCluster = (backup.view != NONE -> stored.cluster : NONE);
  copy(backup, record);
  backup.quietFor = 0;
  backup.isActive = false;
  wasLost = true;
  unchangedFor = 0;
  lostWritesFor = (hasMembers || record.view != NONE -> OUTAGE : 0)
}

inline storeStep() {
  if
  :: d_step {
      backups > 0 && !wasLost && backup.view == NONE && record.view != NONE ->
      printf("a backup is taken\n");
      copy(record, backup)
    }
  :: d_step {
      mayLose ->
      if
      :: backup.view == NONE -> printf("the record is deleted\n")
      :: else -> printf("the backup is restored\n")
      fi;
      loseWrites()
    }
  :: d_step {
      mayLose && rivals && backup.view == NONE && lastView < maxViews ->
      printf("the record is replaced by that of a younger cluster, which has stopped\n");
      loseWrites();
      lastView++;
      newest.cluster = lastView;
      newest.epoch = lastView;
      record.view = lastView
    }
  fi
}

/* The other two nodes. */
#define left ((me + 1) % NODES_MAX)
#define right ((me + 2) % NODES_MAX)

inline nodeStep() {
  if
  :: isMember(me) && restarted < restarts ->
    if
    :: printf("node %d steps down\n", me); choice = true
    :: printf("node %d is killed, and restarts\n", me)
    fi;
    d_step { restart(me, choice) }
  :: d_step {
      hasStore && (mayWrite(me) || mayRewrite(me) || isNewTo(me, stored)) ->
      reach(putBack, record.view == NONE);
      choice = (isNewTo(me, stored) -> record.view : node[me].view);
      printf("node %d writes view %d again\n", me, choice);
      write(me, choice, true)
    }
  :: d_step {
      !onlyWritesCount && mayWrite(me) ->
      printf("node %d reads the record\n", me);
      node[me].freshFor = OUTAGE
    }
  :: mayPlan(me) ->
    if
    :: choice = node[me].self
    :: count(own(me).members) == 3 -> choice = without(me, left)
    :: count(own(me).members) == 3 -> choice = without(me, right)
    :: mayAdmit(me, left) -> choice = without(me, left) | node[left].self
    :: mayAdmit(me, right) -> choice = without(me, right) | node[right].self
    fi;
    if :: isAcked = true :: lostAcks fi;
    d_step { planView(me, choice); write(me, lastView, isAcked) }
  :: if
    :: mayHear(me, 2) -> choice = 2
    :: mayHear(me, 3) -> choice = 3
    :: mayHear(me, 4) -> choice = 4
    :: mayHear(me, 5) -> choice = 5
    fi;
    d_step { printf("node %d receives view %d\n", me, choice); install(me, choice) }
  :: d_step { mayActivate(me) -> activate(me); skip }
  :: d_step {
      mayStart(me) && recordAllows && !isAssumedAway(me) ->
      findWithheld();
      findContinuation(me);
      if
      :: noteAllows(me) -> startCluster(me)
      :: else
      fi
    }
  fi
}

/* The first `running` nodes begin as the members of an active view. The node `leaver` is killed at once, is not
   admitted again, and is the only one that may start a cluster. */
inline begin() {
  eachNode(i) { node[i].self = 1 << i }
  lastView = running > 0;
  for (i : 1 .. running) {
    newest.cluster = 1;
    newest.epoch = 1;
    newest.members = (1 << running) - 1;
    newest.isActive = true;
    write(i - 1, 1, true);
    node[i - 1].worksIn = 1
  }
  if
  :: leaver -> restart(leaver, false)
  :: else
  fi;
  settle()
}

proctype Process(byte me) {
  do
  :: atomic { nodeStep(); d_step { settle(); choice = 0; isAcked = false } }
  od
}

init {
  atomic {
    readParameters();
    assert(nodes <= NODES_MAX && maxViews <= VIEWS_MAX && restarts <= 2 && losses <= 1);
    d_step { begin() }
    eachNode(choice) { run Process(choice) }
    choice = 0
  }
  do
  :: storeStep()
  :: d_step { tick(); settle() }
  od
}
