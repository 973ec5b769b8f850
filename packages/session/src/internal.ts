/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { asksForParty, type Holdings } from './ledger/holdings.ts'
export type { Queued } from './ledger/ledger.ts'
export { isFirstCall } from './ledger/session-lock.ts'
export type { RoutedInput, RoutedOutput, RoutedSession } from './machine/machine-face.ts'
export { createRoutedSession } from './machine/session-machine.ts'
export type { Connection, LineInput, LineOutput } from './route/words.ts'
export { firstSecretIn, secretOfBranch } from './model/ticket.ts'
