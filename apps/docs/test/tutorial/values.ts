/** A port, a process id, a token, or the id of a session. */
const VALUE = /\b(?:\d{4,}|[\da-f]{8}|(?<=(?:process|pid) )\d+)\b/g

/**
 * The values of a run that stand where the page has its own. A value of the page means the same
 * wherever it appears. So `kill -9 4310` kills the process that has said so, and a token that stays must stay.
 */
export class Values {
  readonly #real = new Map<string, string>()

  set(shown: string, real: string): void {
    this.#real.set(shown, real)
  }

  /** Learns the values that the page shows for the first time, from the same places of the real text. */
  learn(shown: string, real: string): void {
    const found = real.match(VALUE) ?? []
    for (const [at, value] of (shown.match(VALUE) ?? []).entries()) {
      if (!this.#real.has(value)) this.#real.set(value, found[at] ?? value)
    }
  }

  /** A text of the page, with the values of this run. */
  fill(shown: string): string {
    return shown.replace(VALUE, (value) => this.#real.get(value) ?? value)
  }
}

export function withoutValues(text: string): string {
  return text.replace(VALUE, '<value>')
}

/** Leaves out what differs from run to run and means nothing: times, host, views, lock numbers, which node is chosen, where lines wrap. */
export function withoutChance(text: string): string {
  return text
    .replace(/\s+/g, ' ')
    .replace(/\b\d\d:\d\d:\d\d\b|\b[\d.]+ (?:ms|s|min)\b/g, '<time>')
    .replace(/ on \S+ \(pid /g, ' on <host> (pid ')
    .replace(/\bview \d+/g, 'view <number>')
    .replace(/#\d+ at\b/g, '#<number> at')
    .replace(/\bas n\d knows/g, 'as <node> knows')
    .replace(/\b(at|is) n[23]\b/g, '$1 <n2 or n3>')
    .trim()
}
