/* The state of the model, and what follows from it without a decision. */

/* Durations in ticks. A lease ends with the tick in which it was granted. */
#define ALONE 2
#define OUTAGE 3

#define NODES_MAX 3
#define VIEWS_MAX 5
#define NONE 0

/* Sets of incarnations are bit masks. Node n starts as bit n, and each restart shifts its bit by NODES_MAX. */
#define onHost(n) ((1 | 1 << NODES_MAX | 1 << 2 * NODES_MAX) << (n))
#define has(set, n) (((set) & node[n].self) != 0)
#define isOn(set, n) (((set) & onHost(n)) != 0)
#define count(set) (isOn(set, 0) + isOn(set, 1) + isOn(set, 2))
#define within(set, other) (((set) & ~(other)) == 0)
#define larger(a, b) ((a) > (b) -> (a) : (b))
#define smaller(a, b) ((a) < (b) -> (a) : (b))
#define countDown(timer) timer = larger(timer, 1) - 1
#define eachNode(n) for (n : 0 .. nodes - 1)

/* Views are numbered from 1 in the order of their first write. A cluster's id is the number of its first view. */
typedef View {
  short members;
  short ghosts;
  short stayed;             /* the members since `lastActive` */
  short installedBy;
  byte slowWait[NODES_MAX]; /* the rest of the outage time of each host's ghost */
  unsigned cluster : 3;
  unsigned epoch : 3;
  unsigned widest : 2;
  unsigned longest : 2;
  unsigned predecessor : 3; /* in a cluster's first view: the view of the record that it replaced */
  bit predecessorSerial;
  bit grantsExpired;        /* a lease duration has passed since the install barrier */
  bit isActive
}

/* Serials are only compared, so one bit stands for them: 0 up to the backup, and 1 after it. */
typedef Record {
  unsigned view : 3;
  unsigned quietFor : 2;    /* the age of its stamp by the journal, which a restore brings back, too */
  bit serial;
  bit isActive
}

typedef Node {
  short self;
  short clientsOf;          /* an ended incarnation whose clients still have a session lease */
  short proposed;           /* the members of the views that it wrote without an acknowledgement */
  unsigned view : 3;        /* NONE: not a member */
  unsigned worksIn : 3;     /* its latest active view, in which it may have granted locks */
  unsigned clientsIn : 3;   /* the same of `clientsOf` */
  unsigned freshFor : 2;    /* OUTAGE minus the age of the latest write that it knows of */
  unsigned ceiling : 2;
  unsigned shortWait : 2;   /* the rest of its short wait */
  bit halfMoved;            /* it has seen half of the earlier members install a view that it has joined */
  bit serial;
  bit isSupported
}

/* The note of a former membership, which outlives a restart. */
typedef Note {
  unsigned view : 3;
  bit serial;
  bit isOwn;                /* the process has stepped down, and still runs */
  bit hadPeers;             /* the view had a member or a ghost on another host */
  bit proposedPeers         /* a view that it was about to write admitted one */
}

View views[VIEWS_MAX + 1];
Node node[NODES_MAX];
Note note[NODES_MAX];
Record record, backup;
byte lastView, restarted;
byte unchangedFor;          /* the most that any host can have watched the record */
byte lostWritesFor;         /* the rest of the outage time of the writes that the store has lost */
byte lostCluster;           /* the cluster that made the last of them */
bit wasLost;
short dead;                 /* the incarnations that have a proof of death */
short harmless;             /* those of them whose session leases have expired */

/* Scratch variables, which live within one step. */
hidden byte i, j, v, grantors, continues;
hidden short withheld, granted;

#define own(n) views[node[n].view]
#define stored views[record.view]
#define newest views[lastView]
#define isMember(n) (node[n].view != NONE)
#define outageOf(view) (count(view.members) == 1 -> ALONE : OUTAGE)
#define hasLease(n) (node[n].isSupported && (node[n].ceiling > 0 || !outageCeiling))
#define acts(n) (node[n].worksIn != NONE && hasLease(n))

/* `shortRule` is 0 where members always use the whole outage time. The short outage time is ALONE. */
#define excused(n) (node[n].ceiling > 0 -> dead : 0)
#define hearsAll(n) (2 * count(granted) > count(own(n).members) && \
  (within(own(n).members, granted | excused(n)) || !allGrantedAt))
#define shortLimit(n) (!shortRule -> OUTAGE : (hearsAll(n) -> ALONE : node[n].freshFor - OUTAGE + ALONE))

/* outage.ts. Each member gets every lease grant and write age that a member of its view could send. */
inline renewLeases() {
  eachNode(i) {
    grantors = 0;
    granted = 0;
    eachNode(j) {
      if
      :: isMember(j) && has(own(i).members, j) && (node[j].view == node[i].view || !isSupporter) ->
        grantors++;
        granted = granted | node[j].self;
        node[i].freshFor = larger(node[i].freshFor, node[j].freshFor)
      :: else
      fi
    }
    node[i].isSupported = node[i].isSupported || 2 * grantors + !isQuorum > larger(count(own(i).members), 1);
    node[i].ceiling = larger(node[i].ceiling, smaller(node[i].freshFor - OUTAGE + outageOf(own(i)), shortLimit(i)));
    if
    :: shortRule && isMember(i) && !node[i].halfMoved && !own(i).isActive && !has(own(i).stayed, i) &&
      2 * count(own(i).stayed & own(i).installedBy) >= own(i).widest ->
      node[i].halfMoved = true;
      node[i].shortWait = ALONE
    :: else
    fi
  }
}

/* The invariant: while node i acts in an active view, nobody whom that view omits relies on an earlier one. */
#define omits(earlier, who) \
  (earlier != NONE && earlier < node[i].worksIn && !within(who, views[node[i].worksIn].members))
hidden byte twoHolders;

inline settle() {
  renewLeases();
  eachNode(i) {
    eachNode(j) {
      twoHolders = acts(i) &&
        (acts(j) && omits(node[j].worksIn, node[j].self) || omits(node[j].clientsIn, node[j].clientsOf));
      assert(!twoHolders)
    }
  }
  skip
}

inline tick() {
  printf("a lease duration passes\n");
  harmless = dead;
  record.quietFor = smaller(record.quietFor + 1, OUTAGE);
  unchangedFor = smaller(unchangedFor + 1, OUTAGE);
  countDown(lostWritesFor);
  lostCluster = (lostWritesFor > 0 -> lostCluster : NONE);
  eachNode(i) {
    node[i].isSupported = false;
    node[i].clientsIn = NONE;
    node[i].clientsOf = 0;
    countDown(node[i].freshFor);
    countDown(node[i].shortWait);
    countDown(node[i].ceiling)
  }
  for (v : 1 .. lastView) {
    views[v].grantsExpired = views[v].ghosts != 0 && !views[v].isActive &&
      (views[v].installedBy == views[v].members || !installBarrier);
    eachNode(i) { countDown(views[v].slowWait[i]) }
  }
}
