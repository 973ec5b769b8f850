import { acceptorRestarts } from './acceptor-restarts.ts'
import { branchNodeFails } from './branch-node-fails.ts'
import { busyOperator } from './busy-operator.ts'
import { busyRecovery } from './busy-recovery.ts'
import { commitToWitnessLost } from './commit-to-witness-lost.ts'
import { deafToViews } from './deaf-to-views.ts'
import {
  allDisksForget,
  founderForgetsFirst,
  majorityLost,
  survivorMissedOrder,
} from './disasters.ts'
import { eagerClient } from './eager-client.ts'
import { electorateMoves } from './electorate-moves.ts'
import { firstNodeLost } from './first-node-lost.ts'
import { forPrograms } from './for-programs.ts'
import { forgetfulInTurn } from './forgetful-in-turn.ts'
import { allCrashInGrace, allCrashOnStore, recordLostInGrace, viewInGrace } from './grace.ts'
import { greedyClient } from './greedy-client.ts'
import { joinDuringIsolation } from './join-during-isolation.ts'
import { lateJoin } from './late-join.ts'
import { leaderDiesAtCommit } from './leader-dies-at-commit.ts'
import { linkLags } from './link-lags.ts'
import { loneMoves } from './lone-moves.ts'
import { longLoops, sideRenewals } from './long-loops.ts'
import { longSteps, longStepsInFaults } from './long-steps.ts'
import { loopersWithDisks } from './loopers-with-disks.ts'
import { lyingClient } from './lying-client.ts'
import { manyMembers } from './many-members.ts'
import {
  answersDieWithNode,
  clientsDieInMoves,
  downConversionsOvertaken,
  entriesComeLate,
  movesInRecovery,
  namesGoInGrace,
  newcomerUnknown,
  nextNodeLost,
  recordsComeLate,
} from './move-races.ts'
import {
  brokenMoves,
  estatesComeLate,
  estatesLag,
  estatesMove,
  lateConversions,
  masterDiesUnheard,
  movesInFaults,
  nextNodeFails,
  oneNodeFails,
  rollingRestarts,
  slowMoves,
} from './moves.ts'
import { namesComeAndGo } from './names-come-and-go.ts'
import { namesakeBehindACut } from './namesake-behind-a-cut.ts'
import { operatorRevokes, orphansRevoked } from './operator-revokes.ts'
import { patientShutdown } from './patient-shutdown.ts'
import { promiseShortened } from './promise-shortened.ts'
import { quietConversions, quietRanges, quietRings } from './quiet.ts'
import { quietCrowd } from './quiet-crowd.ts'
import { rangesLoseMasters } from './ranges-lose-masters.ts'
import { restartUnnoticed } from './restart-unnoticed.ts'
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
} from './restarts-alone.ts'
import { retimedByRestarts } from './retimed-by-restarts.ts'
import type { Schedule } from './schedule.ts'
import { shortMemory } from './short-memory.ts'
import { shrinksQuickly } from './shrinks-quickly.ts'
import { skippedView } from './skipped-view.ts'
import { sleepyClients } from './sleepy-clients.ts'
import { someForgetful } from './some-forgetful.ts'
import { storeCopies } from './store-copies.ts'
import { storeDeaths } from './store-deaths.ts'
import { earlyLeavers } from './store-early-leavers.ts'
import { storeFailovers } from './store-failovers.ts'
import { formerMembers } from './store-former-members.ts'
import { storeRaces } from './store-races.ts'
import { registerFaults } from './store-register.ts'
import {
  recordGoesBack,
  storeAway,
  storeFaultsDrawn,
  storeForgets,
  storeSlow,
} from './store-worlds.ts'
import { supportComesLate } from './support-comes-late.ts'
import { supportGoesAstray } from './support-goes-astray.ts'
import { tieBreakerMoves } from './tie-breaker-moves.ts'
import { timeoutBounds } from './timeout-bounds.ts'
import { timeoutRaces } from './timeout-races.ts'
import { triedAlone } from './tried-alone.ts'
import { clientsCloseInMoves, moveNeverEnds, nodeLeftBehind } from './troubled-moves.ts'
import { votePassesOn } from './vote-passes-on.ts'
import { witnessRestarts } from './witness-restarts.ts'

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
  majorityLost,
  allDisksForget,
  survivorMissedOrder,
  founderForgetsFirst,
  someForgetful,
  retimedByRestarts,
  eagerClient,
  rangesLoseMasters,
  slowMoves,
  nextNodeFails,
  brokenMoves,
  movesInFaults,
  rollingRestarts,
  oneNodeFails,
  branchNodeFails,
  lateConversions,
  supportComesLate,
  masterDiesUnheard,
  estatesMove,
  restartsAlone,
  upgradedAlone,
  operatorRevokes,
  joinedWhileAlone,
  restoredAlone,
  shortMemory,
  estatesLag,
  crashesAlone,
  killedAlone,
  estatesComeLate,
  orphansRevoked,
  namesGoInGrace,
  nextNodeLost,
  movesInRecovery,
  recordsComeLate,
  entriesComeLate,
  downConversionsOvertaken,
  answersDieWithNode,
  newcomerUnknown,
  clientsDieInMoves,
  allCrashInGrace,
  allCrashOnStore,
  recordLostInGrace,
  viewInGrace,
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
  ...storeCopies,
  ...storeFailovers,
  ...formerMembers,
  earlyLeavers,
  ...registerFaults,
  longSteps,
  longStepsInFaults,
  nodeLeftBehind,
  clientsCloseInMoves,
  moveNeverEnds,
  busyRecovery,
  ...loneMoves,
  sideRenewals,
  patientShutdown,
  ...timeoutBounds,
  ...timeoutRaces,
]

/** With the scripts that need programs, and one that takes minutes. */
const all = [...schedules, ...forPrograms, manyMembers]

export function findSchedule(name: string): Schedule {
  const schedule = all.find((candidate) => candidate.name === name)
  if (schedule === undefined) {
    const names = all.map((known) => known.name).join(', ')
    throw new Error(`there is no schedule called ${name}; there are ${names}`)
  }
  return schedule
}
