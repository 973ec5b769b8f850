/**
 * Forwards arguments and variables that are not valid UTF-8. Node.js decodes such bytes as U+FFFD and can
 * only pass on strings, but Linux exposes the originals in `/proc`. They are passed as escapes to a shell,
 * which restores them and `exec`s the command.
 */
import { isUtf8 } from 'node:buffer'
import { usageError } from '../io/exit-code.ts'
import { startedWith } from './process-list.ts'
import type { Launch } from './root.ts'

/** `command` must be a suffix of this process's arguments, or end in one of them. */
export function withExactBytes(
  command: readonly string[],
  warn: (sentence: string) => void,
): Launch {
  const environment = { ...process.env }
  const script: string[] = []
  // The `x` protects trailing newlines from command substitution.
  const restore = (name: string, from: string): void =>
    void script.push(`${name}=$(printf %bx "\${${from}}"); ${name}=\${${name}%x}`)
  for (const entry of startedWith('environ').filter((one) => !isUtf8(one))) {
    const [name = ''] = entry.toString().split('=')
    environment[name] = escaped(entry.subarray(name.length + 1))
    restore(name, name)
  }
  const words = command.map((text, index) => {
    const bytes = text.includes('\ufffd') ? bytesOf(text, command.length - index) : undefined
    if (bytes === undefined || isUtf8(bytes)) return { text, variable: `${index + 1}` }
    const variable = `holdfast_word_${index}`
    restore(variable, `${index + 1}`)
    return { text: escaped(bytes), variable }
  })
  if (script.length === 0) return { command, environment }
  const dropped = Object.keys(environment).find((name) => !/^[a-z_]\w*$/i.test(name))
  if (dropped !== undefined) {
    const sentence = `bytes that are no UTF-8 can reach the command only through sh, which drops the variable ${JSON.stringify(dropped)}: unset it`
    if (words.some(({ text }, index) => text !== command[index])) throw usageError(sentence)
    // The job may not even read the variable that has such bytes.
    warn(`${sentence}; until then variables have U+FFFD in their place`)
    return { command, environment: { ...process.env } }
  }
  script.push(`exec ${words.map(({ variable }) => `"\${${variable}}"`).join(' ')}`)
  const shell = ['/bin/sh', '-c', script.join('\n'), 'holdfast']
  return { command: [...shell, ...words.map(({ text }) => text)], environment }
}

function bytesOf(word: string, fromEnd: number): Buffer {
  const all = startedWith('cmdline')
  const bytes = all.slice(0, all.length - fromEnd + 1).findLast((one) => `${one}`.endsWith(word))
  if (bytes === undefined) {
    throw usageError('an argument is no UTF-8, and this system hides its bytes: put it in a script')
  }
  // A flag may stand before the word, as in `--command=LINE`.
  return bytes.subarray(`${bytes}`.length - word.length)
}

function escaped(bytes: Buffer): string {
  const octal = (byte: string): string => `\\0${byte.charCodeAt(0).toString(8)}`
  return bytes.toString('latin1').replace(/[\\\x80-\xff]/g, octal)
}
