import process from 'node:process'

/** Shows the progress: on a terminal as one line that changes, elsewhere as a new line every ten seconds. */
export interface Progress {
  show(text: string): void
  end(): void
}

export function createProgress(): Progress {
  const { stderr } = process
  let shownAt = Date.now()
  return {
    show(text) {
      if (stderr.isTTY) {
        stderr.write(`\r\u001b[K${text}`)
        return
      }
      if (Date.now() - shownAt < 10_000) return
      shownAt = Date.now()
      stderr.write(`${text}\n`)
    },
    end() {
      if (stderr.isTTY) stderr.write('\r\u001b[K')
    },
  }
}
