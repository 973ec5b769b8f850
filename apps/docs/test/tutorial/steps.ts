/** Reads what the tutorial asks of its reader. */

/** A file that the reader saves. */
export interface Save {
  readonly file: string
  readonly text: string
}

/** The reader types a command, presses a key or only looks, and then sees the lines in `shown`. */
export interface Act {
  readonly terminal: string
  readonly command?: string
  readonly key?: string
  readonly shown: readonly string[]
}

export function readSteps(page: string): readonly (Save | Act)[] {
  return [...page.matchAll(/^```(js|console)\n(.*?)^```$/gms)].flatMap<Save | Act>(
    ([, language, text = '']) => (language === 'js' ? [saveOf(text)] : actsOf(text)),
  )
}

function saveOf(text: string): Save {
  const [, file] = /^\/\/ (\S+)\n/.exec(text) ?? []
  if (file === undefined) throw new Error(`this program does not name its file:\n${text}`)
  return { file, text }
}

function actsOf(block: string): readonly Act[] {
  const [, terminal, key, rest = ''] = /^# Terminal (\w)(?:: press (\S+))?\n(.*)/s.exec(block) ?? []
  if (terminal === undefined) throw new Error(`this block does not name its terminal:\n${block}`)
  const [first = [], ...typed] = rest.split(/^\$ /m).map((part) => part.split('\n').slice(0, -1))
  return [
    { terminal, ...(key && { key }), shown: first },
    ...typed.map(([command = '', ...shown]) => ({ terminal, command, shown })),
  ]
}
