/** `holdfast timing`: shows or changes the timing of the whole cluster. */
import type { Cluster } from '@holdfast/client'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { withNodeFields, withTypedFields } from '../../io/timing-fields.ts'
import { awaitMembers } from '../../io/trouble.ts'
import { runAdminCommand } from './admin-command.ts'

/** Arguments without a profile name change only those values. A profile replaces all but the session timeout. */
export async function timing(
  cluster: Cluster,
  typed: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const words = withNodeFields(typed)
  const [first] = words
  if (first === undefined) {
    const current = await currentTiming(cluster)
    terminal.print(terminal.json ? toJson({ timing: current.join(' ') }) : current.join(' '))
    return EXIT.ok
  }
  if (words.some((word) => fieldOf(word) === 'graceMs'))
    throw usageError('graceMs no longer exists: use the session timeout, sessionTimeoutMs')
  const fields = words.map(fieldOf)
  const kept = (await currentTiming(cluster)).filter((word) => !fields.includes(fieldOf(word)))
  const timeout = kept.filter((word) => fieldOf(word) === 'sessionTimeoutMs')
  const text = (first.includes('=') ? [...kept, ...words] : [...words, ...timeout]).join(' ')
  const order = `timing ${text}`
  await runAdminCommand(cluster, order, terminal).catch((error: unknown) => {
    if (ExitError.is(error)) error.message = withTypedFields(error.message, typed)
    throw error
  })
  const done = `all nodes use the timing ${withTypedFields(text, typed)}; nodes that are started with another one stop`
  terminal.tell(done, { order })
  return EXIT.ok
}

function fieldOf(word: string): string | undefined {
  return word.split('=')[0]
}

async function currentTiming(cluster: Cluster): Promise<readonly string[]> {
  await awaitMembers(cluster)
  return (await cluster.status()).timing?.split(' ') ?? []
}
