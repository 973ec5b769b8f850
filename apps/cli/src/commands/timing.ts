/** `holdfast timing`: shows or changes the timing of the whole cluster. */
import type { Cluster } from '@holdfast/client'
import { EXIT, ExitError } from '../io/exit-code.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { awaitMembers } from '../io/trouble.ts'
import { runAdminCommand } from './admin-command.ts'

/** Arguments without a profile name change only those values of the current timing. */
export async function timing(
  cluster: Cluster,
  words: readonly string[],
  terminal: Terminal,
): Promise<number> {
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
  await runAdminCommand(cluster, order, terminal)
  const done = `all nodes use the timing ${text}; nodes that are started with another one stop`
  terminal.tell(done, { order })
  return EXIT.ok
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
