/** The searches of the model of membership on a store. The README explains each name. */
import type { Model } from './model.ts'

const CUT_OFF = { losses: 1, backups: 1, cutOff: 1 }

export const storeMembership: Model = {
  name: 'store-membership',
  violation: 'twoHolders',
  scenarios: [
    {
      name: 'partitions',
      bounds: { nodes: 3, running: 3, maxViews: 5, lostAcks: 1 },
      rules: [
        'compareAndSwap',
        'checkMembership',
        'isQuorum',
        'isSupporter',
        'outageCeiling',
        'installBarrier',
        'keepsHalf',
        'grantsToGhosts',
        'outwaitGhosts',
        'carryGhosts',
        'carryWidest',
      ],
      goals: ['quickWait', 'slowWait'],
    },
    {
      name: 'crash',
      bounds: { nodes: 3, running: 3, maxViews: 4, restarts: 1 },
      rules: [
        'onlyWritesCount',
        'carryLongest',
        'soleMemberAt',
        'unchangedSince',
        'earlierMs',
        'deathOf',
        'harmlessAt',
        'allHarmlessAt',
        'mayGhostsAct',
      ],
      goals: ['rejoin', 'takeoverByDeaths'],
    },
    {
      name: 'newcomer',
      bounds: { nodes: 3, running: 2, maxViews: 3, restarts: 1 },
      rules: ['shortenOutage'],
    },
    {
      name: 'minority',
      bounds: { nodes: 3, running: 3, maxViews: 3, restarts: 1, shortRule: 1 },
      rules: ['allGrantedAt', 'evictedAt'],
      goals: ['minorityFirst'],
    },
    {
      name: 'minority-joined',
      bounds: { nodes: 3, running: 2, maxViews: 4, lostAcks: 1, shortRule: 1 },
      rules: ['wasInAll'],
      goals: ['newcomerFirst'],
    },
    {
      name: 'first-start',
      bounds: { nodes: 2, maxViews: 3, restarts: 2, losses: 1 },
      rules: ['putBackMs', 'ownNote'],
      assumptions: ['noNewNode'],
      goals: ['bootstrap', 'takeoverByOutage', 'endedNoteIgnored'],
    },
    {
      name: 'step-down',
      bounds: { nodes: 3, running: 3, maxViews: 2, restarts: 1, losses: 1 },
      rules: ['formerMembership'],
    },
    {
      name: 'deletion',
      bounds: { nodes: 3, running: 3, maxViews: 3, restarts: 2, losses: 1 },
      rules: ['noteInFiles', 'mayPutBack'],
      assumptions: ['noLossInViewChange'],
      goals: ['putBack', 'formerMemberStarts', 'continuedByPredecessor'],
    },
    {
      name: 'growth',
      bounds: { nodes: 3, running: 1, maxViews: 4, restarts: 1, losses: 1 },
      rules: ['formerOutage'],
    },
    {
      name: 'rival',
      bounds: { nodes: 3, running: 3, maxViews: 3, restarts: 1, losses: 1, rivals: 1 },
      rules: ['continuesCluster'],
    },
    {
      name: 'restore',
      bounds: { nodes: 3, running: 3, maxViews: 3, restarts: 1, losses: 1, backups: 1 },
    },
    {
      name: 'restore-of-pair',
      bounds: {
        nodes: 2,
        running: 1,
        maxViews: 3,
        restarts: 1,
        losses: 1,
        backups: 1,
        lostAcks: 1,
      },
      rules: ['continuesSerial', 'noteProposal', 'noteBeforeDeaths', 'ownWatch'],
    },
    {
      name: 'early-leaver',
      bounds: { nodes: 3, running: 2, maxViews: 4, restarts: 2, leaver: 1, ...CUT_OFF },
      rules: ['continuesEra', 'continuedWatch', 'continuedOutage', 'onlyWriter', 'withholdDeaths'],
    },
    {
      name: 'downtime',
      bounds: { nodes: 3, running: 3, maxViews: 3, restarts: 1, downtime: 1, ...CUT_OFF },
      rules: ['unbrokenWatch', 'unwatchedMs', 'awaitSurvivors'],
    },
    {
      name: 'lost-admission',
      bounds: { nodes: 2, running: 1, maxViews: 4, restarts: 1, lostAcks: 1, ...CUT_OFF },
      rules: ['openAdmission'],
    },
    {
      name: 'any-loss',
      bounds: { nodes: 3, running: 3, maxViews: 3, restarts: 1, ...CUT_OFF },
    },
  ],
}
