/** Writes texts of `--help` as Markdown. */

/** The first line of each generated page. */
export const GENERATED = '<!-- Generated from the source by `pnpm reference`. Do not edit. -->'

export const code = (text: string): string => `\`${text}\``

/** Without rows there is no table. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  return [head, head.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n')
}

/** Marks flags and variables as code, and keeps a star from beginning an emphasis. */
export function prose(help: string): string {
  const words = /`[^`]*`|(?<![\w-])(--?[a-zA-Z][\w-]*|HOLDFAST_[A-Z_.]+)|(\*)/g
  return help.replace(words, (all, word, star) => {
    if (star !== undefined) return '\\*'
    return word === undefined ? all : code(word)
  })
}

/** Takes a remark such as `(default 1; 0 = none)` out of a help text. What follows its semicolon stays. */
export function splitDefault(help: string): { meaning: string; byDefault: string | undefined } {
  const [remark, byDefault, rest] = / \(default:? ([^;)]+)(;[^)]*)?\)/.exec(help) ?? []
  if (remark === undefined) return { meaning: help, byDefault: undefined }
  return { meaning: help.replace(remark, rest ?? ''), byDefault: byDefault?.replaceAll('"', '') }
}

export function page(parts: readonly string[]): string {
  return `${parts.filter((part) => part !== '').join('\n\n')}\n`
}
