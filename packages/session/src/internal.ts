/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */
export type { Queued } from './ledger/ledger.ts'
export type { RoutedInput, RoutedOutput, RoutedSession, SpaceUse } from './machine/machine-face.ts'
export { createRoutedSession } from './machine/session-machine.ts'
export type { Connection, LineInput, LineOutput } from './route/words.ts'
export { firstSecretIn, secretOfBranch } from './ticket.ts'
