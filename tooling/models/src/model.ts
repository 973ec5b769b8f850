/** Describes a Promela model, and derives the searches that check it. */

/** Values from 0 to 255, by the names of variables that the model reads. */
export type Parameters = Readonly<Record<string, number>>

/** Bounds within which the invariant must hold, and what other searches must find within the same bounds. */
export interface Scenario {
  readonly name: string
  /** A bound that is not given is 0. */
  readonly bounds: Parameters
  /** Each is 1, except in its mutation, which must violate the invariant. */
  readonly rules?: readonly string[]
  /** Like rules, but they restrict the environment. */
  readonly assumptions?: readonly string[]
  /** Like rules, but the mutation must fail the model's assertion on `needlessWait`. */
  readonly progressRules?: readonly string[]
  /** For each, the condition of the model's `reach(goal, condition)` must come true. */
  readonly goals?: readonly string[]
}

export interface Model {
  /** The directory with its `model.pml`. */
  readonly name: string
  /** A name that occurs only in the assertion of the invariant. */
  readonly violation: string
  readonly scenarios: readonly Scenario[]
}

export interface Search {
  readonly kind: 'scenario' | 'without' | 'reach'
  readonly name: string
  readonly parameters: Parameters
  /** A name in the assertion that must fail. Without it, the search must be exhaustive and find nothing. */
  readonly mustFind?: string
}

function switchesOf({
  rules = [],
  assumptions = [],
  progressRules = [],
}: Scenario): readonly string[] {
  return [...rules, ...assumptions, ...progressRules]
}

export function defaultsOf({ scenarios }: Model): Parameters {
  const off = scenarios.flatMap(({ bounds, goals = [] }) => [...Object.keys(bounds), ...goals])
  const on = scenarios.flatMap(switchesOf)
  return Object.fromEntries([...off.map((name) => [name, 0]), ...on.map((name) => [name, 1])])
}

export function searchesOf(model: Model): readonly Search[] {
  return model.scenarios.flatMap((scenario): Search[] => {
    const parameters = { ...defaultsOf(model), ...scenario.bounds }
    const without = (name: string): Search => ({
      kind: 'without',
      name,
      parameters: { ...parameters, [name]: 0 },
      mustFind: scenario.progressRules?.includes(name) ? 'needlessWait' : model.violation,
    })
    const reach = (name: string): Search => ({
      kind: 'reach',
      name,
      parameters: { ...parameters, [name]: 1 },
      mustFind: name,
    })
    return [
      { kind: 'scenario', name: scenario.name, parameters },
      ...switchesOf(scenario).map(without),
      ...(scenario.goals ?? []).map(reach),
    ]
  })
}
