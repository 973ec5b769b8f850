/**
 * Shell completion for `holdfast`. The library handles commands and flags; this file adds paths and lock
 * names.
 */
import addLibrary from '@bomb.sh/tab/commander'
import type { Command, Option } from 'commander'

/** The last line of an answer tells the shell whether it should offer files. */
const FILES = ':0'
const NO_FILES = ':4'

const TAKES_PATH = /^--(config|data|data-dir|token-file|tls-(ca|cert|key))$/
const TAKES_LOCK = ['run', 'show', 'why', 'release']

/** The library's script for bash evaluates the typed line. So a Tab after `> notes` would empty that file. */
const BASH = `# bash completion for holdfast
__holdfast_complete() {
  local cur prev words cword word rest
  _init_completion -n =: || return
  while IFS=$'\\t' read -r word rest; do
    case $word in
      ${FILES}) _filedir ;;
      ${NO_FILES}) ;;
      *) COMPREPLY+=("$word") ;;
    esac
  done < <(holdfast complete -- "\${words[@]:1:cword-1}" "$cur" 2> /dev/null)
  __ltrim_colon_completions "$cur"
}
complete -F __holdfast_complete holdfast
`

/** The library's script for zsh cuts a name such as `order:42` at the colon. */
const ZSH = `#compdef holdfast
# zsh completion for holdfast
_holdfast() {
  local line tab=$'\\t'
  local -a found
  for line in \${(f)"$(holdfast complete -- "\${(@Q)words[2,CURRENT]}" 2> /dev/null)"}; do
    case $line in
      ${FILES}) _files; return ;;
      ${NO_FILES}) ;;
      *) found+=(\${\${line//:/\\\\:}/$tab/:}) ;;
    esac
  done
  compset -P '--*='
  _describe holdfast found
}
if [[ $funcstack[1] == _holdfast ]]; then _holdfast; else compdef _holdfast holdfast; fi
`

/** Call this last, because it reads the other commands. */
export function addCompletion(program: Command): void {
  const library = addLibrary(program, { completionCommandName: 'completion' })
  commandOf(program, 'completion')
    ?.description('print a script that lets bash, zsh or fish complete the words of holdfast')
    .action((shell: string) => {
      if (shell === 'bash') process.stdout.write(BASH)
      else if (shell === 'zsh') process.stdout.write(ZSH)
      else library.setup('holdfast', 'holdfast', shell)
    })
  commandOf(program, 'complete')?.action(async (words: string[]) => {
    const lines = await answer(program, words)
    if (lines === undefined) library.parse(words)
    else process.stdout.write(`${lines.join('\n')}\n`)
  })
}

function commandOf({ commands }: Command, name: string | undefined): Command | undefined {
  return commands.find((command) => command.name() === name)
}

/** The answer for the last word; `undefined` when the library has it. */
async function answer(
  program: Command,
  [name = '', ...words]: readonly string[],
): Promise<readonly string[] | undefined> {
  const command = commandOf(program, name)
  const last = words.pop()
  if (command === undefined || last === undefined) return undefined
  const { operands, values, open } = readTyped(command, words)
  // The flags after the command of `run` belong to that command.
  if (name === 'run' && operands > 1) return [FILES]
  if (open !== undefined) return TAKES_PATH.test(open.long ?? '') ? [FILES] : undefined
  if (last.startsWith('-')) return undefined
  if (name === 'shell' || (name === 'run' && operands === 1)) return [FILES]
  if (operands > 0 || !TAKES_LOCK.includes(name)) return undefined
  const { lockNames } = await import('./commands/queries/lock-names.ts')
  return [...(await lockNames(last, values)), NO_FILES]
}

interface Typed {
  /** The number of positional arguments. */
  readonly operands: number
  readonly values: Readonly<Record<string, string>>
  /** The flag whose value comes next. */
  readonly open: Option | undefined
}

/** Commander would reject a line that is not complete yet. */
function readTyped({ options }: Command, words: readonly string[]): Typed {
  const values: Record<string, string> = {}
  let operands = 0
  let open: Option | undefined
  for (const word of words.flatMap((one) => /^(--[^=]+)=(.*)$/.exec(one)?.slice(1) ?? one)) {
    if (open !== undefined) {
      values[open.attributeName()] = word
      open = undefined
    } else if (word.startsWith('-')) {
      open = options.find(({ required, long, short }) => required && [long, short].includes(word))
    } else operands += 1
  }
  return { operands, values, open }
}
