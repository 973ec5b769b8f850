/** JSON in ASCII, which a database of any encoding can store. Tickets and markers carry users' names. */
export function toAsciiJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/** An empty object for a missing or damaged text. The parser's own message could leak the secret. */
export function parseObject(text: string | undefined): object {
  try {
    return { ...JSON.parse(text ?? '{}') }
  } catch {
    return {}
  }
}
