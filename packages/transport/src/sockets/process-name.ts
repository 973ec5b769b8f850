/**
 * A client's name that lets a node on the same machine find the client's process: `client-PID-NAMESPACE`. It travels
 * in the hello, so the node has it before it grants a lease.
 */
import { digestOf, ownNamespace } from './direct.ts'

function pidNamespace(): string | undefined {
  const name = ownNamespace('pid')
  return name && digestOf(name).slice(0, 24)
}

/** `undefined` where PID namespaces have no name. */
export function ownProcessName(): string | undefined {
  const space = pidNamespace()
  return space && `client-${process.pid}-${space}`
}

/** The PID in such a name, if it is of this process's namespace. Any other PID says nothing here. */
export function localPidIn(name: string): number | undefined {
  const [, pid, space] = /^client-([1-9]\d{0,8})-(\w+)$/.exec(name) ?? []
  return pid !== undefined && space === pidNamespace() ? Number(pid) : undefined
}
