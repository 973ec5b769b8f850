/** Makes the text of a stranger safe to show. The log, the terminal and all errors use this one rule. */

/**
 * What a terminal may obey or hide: controls, line separators, and marks of format or direction. A joiner behind a
 * character outside ASCII stays, because Persian words and emoji need it.
 */
const UNSAFE = /(?!(?<=\P{ASCII})[\u200c\u200d])[\p{C}\p{Zl}\p{Zp}]/gu

/**
 * A text of a stranger that is safe to show: a character that a terminal may obey or hide becomes `\u{1b}`
 * or the like.
 */
export function visible(text: string): string {
  return text.replace(UNSAFE, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`)
}

/** The same for the result of `JSON.stringify`, which leaves C1 and marks of direction bare. The values stay the same. */
export function visibleJson(json: string): string {
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  // A bare line break is of the layout. No joiner stays, because it may come to stand behind an escape.
  return json.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, (found) =>
    found === '\n' ? found : found.replace(/./gs, escaped),
  )
}
