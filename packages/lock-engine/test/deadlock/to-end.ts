/** Runs work in chunks to its end, with nothing in between. */
export function toEnd<Result>(work: Iterator<undefined, Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}
