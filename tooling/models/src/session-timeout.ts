/** The searches of the model of the session timeout. The README explains each name. */
import type { Model } from './model.ts'

export const sessionTimeout: Model = {
  name: 'session-timeout',
  violation: 'twoHolders',
  scenarios: [
    {
      name: 'registration',
      bounds: { founders: 3, nodes: 4, routes: 1, maxChanges: 3, idles: 1, progress: 1 },
      rules: ['offerAwaitsRound', 'allRegister', 'unregisterAfterExpiry'],
    },
    {
      name: 'idle-failover',
      bounds: { founders: 2, nodes: 2, routes: 2, maxChanges: 1, idles: 1, progress: 1 },
      rules: ['emptyInheritsNothing', 'inheritNeedsOffer', 'inheritEndsWithOffers'],
    },
    {
      name: 'failover',
      bounds: { founders: 2, nodes: 3, routes: 2, maxChanges: 3, leaves: 1, progress: 1 },
      rules: [
        'graceAwaitsEntries',
        'pollsAwaitEntries',
        'timerAfterActivation',
        'keepPending',
        'awaitLeaver',
        'moveAddsEntry',
        'inheritWithinOffer',
        'inheritWithinOld',
        'listOwn',
        'listOpenRounds',
        'allLists',
        'informedBeforeDone',
        'adoptPending',
        'joinerWaits',
        'awaitUnknown',
      ],
      progressRules: ['listReplaces'],
      goals: ['outlivesNode', 'opensWithoutTimer', 'outlivesAllNodes'],
    },
    {
      name: 'two-joiners',
      bounds: { founders: 1, nodes: 3, routes: 2, maxChanges: 3, progress: 1 },
      rules: ['keepUnknown', 'adoptUnknown'],
    },
    {
      name: 'grace-period',
      bounds: { founders: 2, nodes: 3, routes: 2, maxChanges: 3, grace: 1, progress: 1 },
      rules: ['joinerRefuses'],
    },
    {
      name: 'two-failovers',
      bounds: { founders: 3, nodes: 3, routes: 3, maxChanges: 1 },
      rules: ['moveKeepsHigher', 'mayPoll'],
    },
    {
      name: 'four-nodes',
      bounds: { founders: 3, nodes: 4, routes: 2, maxChanges: 2 },
      progressRules: ['filterLists'],
    },
    { name: 'turnover', bounds: { founders: 2, nodes: 4, routes: 2, maxChanges: 3 } },
    { name: 'failovers-and-join', bounds: { founders: 2, nodes: 3, routes: 3, maxChanges: 2 } },
  ],
}
