import {
  allDisksForget,
  founderForgetsFirst,
  majorityLost,
  survivorMissedOrder,
} from './bootstrap/disasters.ts'
import { firstNodeLost } from './bootstrap/first-node-lost.ts'
import { firstNodeReplaced } from './bootstrap/first-node-replaced.ts'
import { namesakeBehindACut } from './bootstrap/namesake-behind-a-cut.ts'
import { triedAlone } from './bootstrap/tried-alone.ts'
import { compactFailovers } from './failover/compact-failovers.ts'
import {
  answersDieWithNode,
  clientsDieInFailovers,
  downConversionsOvertaken,
  entriesComeLate,
  failoversInRecovery,
  namesGoInGrace,
  newcomerUnknown,
  nextNodeLost,
  recordsComeLate,
} from './failover/failover-races.ts'
import {
  brokenFailovers,
  estatesComeLate,
  estatesFailOver,
  estatesLag,
  failoversInFaults,
  fullNodesFail,
  lateConversions,
  masterDiesUnheard,
  nextNodeFails,
  oneNodeFails,
  rollingRestarts,
  slowFailovers,
} from './failover/failovers.ts'
import { lateRequests } from './failover/late-requests.ts'
import { linkNodeFails } from './failover/link-node-fails.ts'
import { lyingClient } from './failover/lying-client.ts'
import { manyMembers } from './failover/many-members.ts'
import { patientShutdown } from './failover/patient-shutdown.ts'
import {
  attachedAndDead,
  clientsCloseInFailovers,
  failoverNeverEnds,
  lateFirstLease,
  nodeLeftBehind,
  replayStalls,
} from './failover/troubled-failovers.ts'
import { commitToWitnessLost } from './leases/commit-to-witness-lost.ts'
import { deafToViews } from './leases/deaf-to-views.ts'
import { electorateMoves } from './leases/electorate-moves.ts'
import { joinDuringIsolation } from './leases/join-during-isolation.ts'
import { lateJoin } from './leases/late-join.ts'
import { promiseShortened } from './leases/promise-shortened.ts'
import { retimedByRestarts } from './leases/retimed-by-restarts.ts'
import { supportComesLate } from './leases/support-comes-late.ts'
import { supportGoesAstray } from './leases/support-goes-astray.ts'
import { tieBreakerMoves } from './leases/tie-breaker-moves.ts'
import { witnessRestarts } from './leases/witness-restarts.ts'
import { eagerClient } from './load/eager-client.ts'
import { greedyClient } from './load/greedy-client.ts'
import { namesComeAndGo } from './load/names-come-and-go.ts'
import { quietConversions, quietRanges, quietRings } from './load/quiet.ts'
import { quietCrowd } from './load/quiet-crowd.ts'
import { forPrograms } from './programs/for-programs.ts'
import { admittedTwice } from './recovery/admitted-twice.ts'
import { busyRecovery } from './recovery/busy-recovery.ts'
import { linkLags } from './recovery/link-lags.ts'
import { longSteps, longStepsInFaults } from './recovery/long-steps.ts'
import { rangesLoseMasters } from './recovery/ranges-lose-masters.ts'
import { restartUnnoticed } from './recovery/restart-unnoticed.ts'
import { shortMemory } from './recovery/short-memory.ts'
import { skippedView } from './recovery/skipped-view.ts'
import type { Schedule } from './script/schedule.ts'
import { crashLoops } from './sessions/crash-loops.ts'
import {
  allCrashInGrace,
  allCrashOnStore,
  graceOfAnOlderNode,
  oldestLeaveInGrace,
  recordLostInGrace,
  viewInGrace,
} from './sessions/grace.ts'
import {
  longLoops,
  loopOverTheExpiry,
  sideRenewals,
  takeOverAfterCalls,
} from './sessions/long-loops.ts'
import { operatorRevokes, orphansRevoked } from './sessions/operator-revokes.ts'
import {
  crashesAlone,
  crashesTwiceAlone,
  joinedWhileAlone,
  killedAlone,
  outvotedAlone,
  restartsAlone,
  restoredAlone,
  upgradedAlone,
  writesWhileSaving,
} from './sessions/restarts-alone.ts'
import { sleepyClients } from './sessions/sleepy-clients.ts'
import { storeMinority } from './sessions/store-minority.ts'
import { closeAtADeadNode, timeoutBounds } from './sessions/timeout-bounds.ts'
import {
  noteOutlastsAFailover,
  olderFailoverRaces,
  secondCrashInSilence,
  timeoutRaces,
} from './sessions/timeout-races.ts'
import { backlogs } from './store/backlogs.ts'
import { storeCopies } from './store/store-copies.ts'
import { storeDeaths } from './store/store-deaths.ts'
import { formerMemberDowntime } from './store/store-downtime.ts'
import { earlyLeavers } from './store/store-early-leavers.ts'
import { storeFailovers } from './store/store-failovers.ts'
import { formerMembers } from './store/store-former-members.ts'
import { storeRaces } from './store/store-races.ts'
import { registerFaults } from './store/store-register.ts'
import {
  recordGoesBack,
  storeAway,
  storeFaultsDrawn,
  storeForgets,
  storeOverloaded,
  storeSlow,
} from './store/store-worlds.ts'
import { acceptorRestarts } from './voters/acceptor-restarts.ts'
import { busyOperator } from './voters/busy-operator.ts'
import { forgetfulInTurn } from './voters/forgetful-in-turn.ts'
import { leaderDiesAtCommit } from './voters/leader-dies-at-commit.ts'
import { loopersWithDisks } from './voters/loopers-with-disks.ts'
import { shrinksQuickly } from './voters/shrinks-quickly.ts'
import { someForgetful } from './voters/some-forgetful.ts'
import { votePassesOn } from './voters/vote-passes-on.ts'

/** The hand-written scripts. A part of all seeds plays one of them. */
export const schedules: readonly Schedule[] = [
  deafToViews,
  joinDuringIsolation,
  commitToWitnessLost,
  witnessRestarts,
  promiseShortened,
  leaderDiesAtCommit,
  acceptorRestarts,
  electorateMoves,
  namesComeAndGo,
  skippedView,
  lateJoin,
  quietCrowd,
  linkLags,
  restartUnnoticed,
  quietRings,
  quietRanges,
  quietConversions,
  greedyClient,
  firstNodeLost,
  forgetfulInTurn,
  sleepyClients,
  longLoops,
  votePassesOn,
  loopersWithDisks,
  tieBreakerMoves,
  supportGoesAstray,
  busyOperator,
  shrinksQuickly,
  triedAlone,
  namesakeBehindACut,
  firstNodeReplaced,
  majorityLost,
  allDisksForget,
  survivorMissedOrder,
  founderForgetsFirst,
  someForgetful,
  retimedByRestarts,
  eagerClient,
  rangesLoseMasters,
  slowFailovers,
  nextNodeFails,
  brokenFailovers,
  failoversInFaults,
  rollingRestarts,
  oneNodeFails,
  linkNodeFails,
  lateConversions,
  supportComesLate,
  masterDiesUnheard,
  estatesFailOver,
  restartsAlone,
  upgradedAlone,
  operatorRevokes,
  joinedWhileAlone,
  restoredAlone,
  shortMemory,
  fullNodesFail,
  estatesLag,
  crashesAlone,
  killedAlone,
  estatesComeLate,
  orphansRevoked,
  namesGoInGrace,
  nextNodeLost,
  failoversInRecovery,
  recordsComeLate,
  entriesComeLate,
  downConversionsOvertaken,
  answersDieWithNode,
  newcomerUnknown,
  clientsDieInFailovers,
  allCrashInGrace,
  graceOfAnOlderNode,
  allCrashOnStore,
  recordLostInGrace,
  viewInGrace,
  oldestLeaveInGrace,
  lyingClient,
  crashesTwiceAlone,
  outvotedAlone,
  writesWhileSaving,
  storeFaultsDrawn,
  storeAway,
  storeSlow,
  recordGoesBack,
  storeForgets,
  ...storeRaces,
  ...storeDeaths,
  ...storeMinority,
  ...storeCopies,
  ...storeFailovers,
  ...formerMembers,
  formerMemberDowntime,
  earlyLeavers,
  ...registerFaults,
  longSteps,
  longStepsInFaults,
  nodeLeftBehind,
  clientsCloseInFailovers,
  failoverNeverEnds,
  busyRecovery,
  ...compactFailovers,
  sideRenewals,
  patientShutdown,
  ...timeoutBounds,
  ...timeoutRaces,
  ...crashLoops,
]

/** No seed draws these. A longer list above would change the worlds of the seeds that planted bugs name. */
export const byNameOnly: readonly Schedule[] = [
  manyMembers,
  admittedTwice,
  lateRequests,
  closeAtADeadNode,
  secondCrashInSilence,
  loopOverTheExpiry,
  takeOverAfterCalls,
  attachedAndDead,
  replayStalls,
  lateFirstLease,
  noteOutlastsAFailover,
  storeOverloaded,
  ...olderFailoverRaces,
  ...backlogs,
]

const all = [...schedules, ...forPrograms, ...byNameOnly]

export function findSchedule(name: string): Schedule {
  const schedule = all.find((candidate) => candidate.name === name)
  if (schedule === undefined) {
    const names = all.map((known) => known.name).join(', ')
    throw new Error(`there is no schedule called ${name}; there are ${names}`)
  }
  return schedule
}
