/** `holdfast timing`: shows or changes the timing of the whole cluster. */
import type { Cluster, NodeStatus } from '@holdfast/client'
import { EXIT, ExitError } from '../../io/exit-code.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { withNodeFields, withTypedFields } from '../../io/timing-fields.ts'
import { awaitMembers } from '../../io/trouble.ts'
import { runAdminCommand } from './admin-command.ts'

/** Arguments without a profile name change only those values of the current timing. */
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
  const fields = words.map(fieldOf)
  const current = first.includes('=') ? await currentTiming(cluster) : []
  const text = [...current.filter((word) => !fields.includes(fieldOf(word))), ...words].join(' ')
  const order = `timing ${text}`
  const before = await cluster.status()
  await runAdminCommand(cluster, order, terminal).catch((error: unknown) => {
    if (ExitError.is(error)) error.message = withTypedFields(error.message, typed)
    throw error
  })
  const done = `all nodes use the timing ${withTypedFields(text, typed)}; nodes that are started with another one stop`
  terminal.tell([done, ...noteOnTimeout(before, text)].join('\n'), { order })
  return EXIT.ok
}

/** A profile names a whole timing, and so turns the session timeout off. */
function noteOnTimeout(before: NodeStatus, text: string): readonly string[] {
  const had = before.timing?.split(' ').find((word) => fieldOf(word) === 'sessionTimeoutMs')
  if (had === undefined || text.includes('sessionTimeoutMs=')) return []
  return [`the session timeout is off; restore it: holdfast timing ${had}`]
}

function fieldOf(word: string): string | undefined {
  return word.split('=')[0]
}

async function currentTiming(cluster: Cluster): Promise<readonly string[]> {
  await awaitMembers(cluster)
  return (await cluster.status()).timing?.split(' ') ?? []
}
