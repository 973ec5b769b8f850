/** The enforcement of rights, without the file and its polling. The simulator runs it. */
export { applyUsers, createGuard, type Guard, GuardedDispatcher } from './guarded-dispatcher.ts'
export { OWN_CANCEL } from './lost-rights.ts'
export { Users } from './users.ts'
