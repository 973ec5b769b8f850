/** Escapes untrusted text for display. Logs, the terminal and all errors use this one rule. */

/**
 * What a terminal may obey or hide: controls, line separators, and marks of format or direction. What Persian words
 * and emoji need stays: a joiner behind a character outside ASCII or before an Arabic letter, and the tags of a flag.
 */
const UNSAFE =
  /(?!(?<=\P{ASCII})[\u200c\u200d]|[\u200c\u200d]\p{Script=Arabic}|(?<=\u{1f3f4}[\u{e0030}-\u{e007a}]{0,6})[\u{e0030}-\u{e007f}])[\p{C}\p{Zl}\p{Zp}]/gu

/** Escapes untrusted text: a character that a terminal may interpret or hide becomes `\u{1b}` or the like. */
export function visible(text: string): string {
  if (!/[^ -~]/.test(text)) return text
  return text.replace(UNSAFE, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`)
}

/** The same for the result of `JSON.stringify`, which leaves C1 and marks of direction bare. The values stay the same. */
export function visibleJson(json: string): string {
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  // A raw newline is JSON formatting. Joiners are escaped too, because one could end up after an escape
  // sequence.
  return json.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, (found) =>
    found === '\n' ? found : found.replace(/./gs, escaped),
  )
}
