/** Judges the output of Spin's verifier. It reports "errors: 0" and exits with 0 even after a truncated search. */

export interface Verdict {
  readonly states: number
  readonly hasTrail: boolean
  /** Why the search has failed, if it has. */
  readonly failure: string | undefined
}

export function verdictOf(output: string, mustFind?: string): Verdict {
  return {
    states: Number(/(\S+) states, stored/.exec(output)?.[1] ?? 0),
    hasTrail: output.includes('pan: wrote '),
    failure: failureOf(output, mustFind),
  }
}

function failureOf(output: string, mustFind: string | undefined): string | undefined {
  const error = /^pan:\d+: (.*)/m.exec(output)?.[1]
  if (error !== undefined)
    return mustFind !== undefined && error.split(/\W+/).includes(mustFind) ? undefined : error
  if (output.includes('max search depth too small'))
    return 'The search hit the depth limit. Lower the bounds, or raise DEPTH_MAX.'
  if (/MEMLIM bound|out of memory/.test(output))
    return 'The search ran out of memory. Lower the bounds, or raise MEMORY_MAX_MB.'
  if (output.includes('Search not completed') || !output.includes('errors: 0'))
    return `The verifier stopped early:\n${output}`
  return mustFind && `No run has ${mustFind}. Check the model and its bounds.`
}
