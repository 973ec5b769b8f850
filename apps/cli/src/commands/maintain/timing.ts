/** `holdfast timing`: shows or changes the timing of the whole cluster. */
import type { Cluster, NodeStatus } from '@holdfast/client'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'
import { withOldFields, withTypedFields } from '../../io/old-names.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { awaitMembers } from '../../io/trouble.ts'
import { runAdminCommand } from './admin-command.ts'

/** Arguments without a profile name change only those values of the current timing. */
export async function timing(
  cluster: Cluster,
  typed: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const words = withOldFields(typed)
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
    throw explainOldNode(error, before, text)
  })
  const done = `all nodes use the timing ${withTypedFields(text, typed)}; nodes that are started with another one stop`
  terminal.tell([done, ...noteOnTimeout(before, text)].join('\n'), { order })
  return EXIT.ok
}

/** A node of 0.3.0 takes the field for a syntax error. Its version alone does not tell, in a bundled program. */
function explainOldNode(error: unknown, { node }: NodeStatus, text: string): unknown {
  const isUnknown = error instanceof Error && error.message.endsWith('"timing default|fast|wan"')
  if (!isUnknown || !text.includes('sessionTimeoutMs=')) return error
  return usageError(`${node} runs a release without sessionTimeoutMs: upgrade it first`, {
    cause: error,
  })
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
  const { node, timing: words } = await cluster.status()
  if (words !== undefined) return words.split(' ')
  const sentence = `${node} runs an older release, and does not tell its timing: name a whole one, as in holdfast timing wan`
  throw new ExitError(sentence, { exitCode: EXIT.unavailable })
}
