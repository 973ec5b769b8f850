import { changeTieBreaker } from './change-tie-breaker.ts'
import { changeTiming } from './change-timing.ts'
import { changeVotersMax } from './change-voters-max.ts'
import type { AdminCommand, CommandParser } from './command.ts'
import { drainNode, resumeNode } from './drain-node.ts'
import { removeNode } from './remove-node.ts'

interface CommandSyntax {
  /** The syntax, as shown to operators. */
  readonly usage: string
  readonly read: CommandParser
}

const forms: Readonly<Record<string, CommandSyntax>> = {
  timing: { usage: 'timing default|fast|wan [FIELD=VALUE]...', read: changeTiming },
  remove: { usage: 'remove NODE', read: removeNode },
  voters: { usage: 'voters COUNT', read: changeVotersMax },
  drain: { usage: 'drain NODE', read: drainNode },
  resume: { usage: 'resume NODE', read: resumeNode },
  'tie-breaker': { usage: 'tie-breaker NODE|none', read: changeTieBreaker },
}

/** Parses an admin command. Returns an error message when it is invalid. */
export function parseCommand(text: string): AdminCommand | string {
  const [name = '', ...tokens] = text.trim().split(/\s+/)
  const form = Object.hasOwn(forms, name) ? forms[name] : undefined
  const usages = Object.values(forms).map(({ usage }) => `"${usage}"`)
  if (form === undefined)
    return `this node knows no admin command "${name}", only ${usages.join(', ')}`
  return form.read(tokens) ?? `"${text}" is not right: write "${form.usage}"`
}
