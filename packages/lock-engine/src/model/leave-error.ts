import type { EngineCall } from './messages.ts'

type Force = Extract<EngineCall, { readonly kind: 'leave-space' }>['force']

/**
 * An error message if the session may not leave a lockspace in which it has `all` locks, `used` of them above
 * NL.
 */
export function leaveError(force: Force, all: number, used: number): string | undefined {
  switch (force) {
    case 'unused':
      return all === 0 ? undefined : `the session has ${count(all)} in this lockspace`
    case 'idle':
      return used === 0
        ? undefined
        : `the session has ${count(used)} in this lockspace that ${used === 1 ? 'is' : 'are'} granted in more than NL`
    case 'discard':
      return undefined
    default:
      return `${force} is no way to leave a lockspace: there are unused, idle and discard`
  }
}

function count(locks: number): string {
  return locks === 1 ? '1 lock' : `${locks} locks`
}
