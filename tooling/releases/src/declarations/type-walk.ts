/**
 * Structurally compares a released type with the current one. Leaves are checked by the compiler's
 * assignability.
 */
import ts from 'typescript'
import { isForeign } from './compiler.ts'

/** The variance of a position: a program reads a value there, supplies one, or only names the type. */
type Use = 'reads' | 'supplies' | 'names'

interface Position {
  readonly name: string
  readonly use: Use
}

/** Types to which the rules do not apply in full, by their names in the record. */
export interface Exemptions {
  /** The walk does not look into these. */
  readonly skipped: readonly string[]
  /**
   * Programs only receive these from Holdfast and pass them back, so a new member is not a breaking change.
   */
  readonly handedOut: readonly string[]
}

const OPPOSITE: Readonly<Record<Use, Use>> = {
  reads: 'supplies',
  supplies: 'reads',
  names: 'names',
}
const OPEN = ts.TypeFlags.Any | ts.TypeFlags.Instantiable
const ABSENT = ts.TypeFlags.Undefined | ts.TypeFlags.Null

export class TypeWalk {
  readonly #checker: ts.TypeChecker
  readonly #exemptions: Exemptions
  readonly #seen = new Map<ts.Type, Map<ts.Type, Partial<Record<Use, readonly string[]>>>>()

  constructor(checker: ts.TypeChecker, exemptions: Exemptions) {
    this.#checker = checker
    this.#exemptions = exemptions
  }

  /** One message per breaking change. */
  compare(old: ts.Type, now: ts.Type, outer: Position): readonly string[] {
    const name = ownNameOf(old)
    if (old === now || (old.flags | now.flags) & OPEN) return []
    if (this.#exemptions.skipped.some((one) => one === name || one === outer.name)) return []
    const isHandedOut = name !== undefined && this.#exemptions.handedOut.includes(name)
    const use = isHandedOut && outer.use === 'supplies' ? 'reads' : outer.use
    const position = { name: name ?? outer.name, use }

    const ofOld = this.#seen.get(old) ?? new Map()
    const known = ofOld.get(now) ?? {}
    if (known[use] !== undefined) return known[use]
    // A recursive type hits this empty result, which ends the recursion.
    known[use] = []
    const isOurs = name !== undefined || isObject(old)
    if (isOurs) this.#seen.set(old, ofOld.set(now, known))
    known[use] = [...new Set(this.#compareChoices(old, now, position))]
    return known[use]
  }

  /** Treats each type as a union of one or more members. */
  #compareChoices(old: ts.Type, now: ts.Type, position: Position): readonly string[] {
    const [olds, nows] = [this.#choicesOf(old), this.#choicesOf(now)]
    const breaks = olds.flatMap((was) => {
      if (was.flags & OPEN) return []
      const counterparts = nows.filter((is) => this.#isCounterpart(was, is, position.use))
      if (counterparts.length > 0)
        return fewest(counterparts.map((is) => this.#compareChoice(was, is, position)))
      if (was.flags & ABSENT && position.use !== 'supplies') return []
      if (was.flags & ts.TypeFlags.Undefined) return [`${position.name} must now be supplied`]
      return [`${position.name} has lost ${this.#describe(was)}`]
    })
    if (position.use !== 'reads' || old.flags & (ts.TypeFlags.Void | ts.TypeFlags.Unknown))
      return breaks
    // A new string literal or object variant is not breaking. A new category of value, such as `undefined`,
    // is.
    const sorts = olds.map((was) => this.#sortOf(was))
    const unexpected = nows.filter((is) => !sorts.includes(this.#sortOf(is)))
    return [
      ...breaks,
      ...unexpected.map((is) => `${position.name} may now be ${this.#describe(is)}`),
    ]
  }

  #compareChoice(old: ts.Type, now: ts.Type, outer: Position): readonly string[] {
    if (old === now || !isObject(old) || !isObject(now)) return []
    const name = ownNameOf(old)
    if (name !== undefined && name !== outer.name) return this.compare(old, now, outer)
    if (isForeign(old.symbol) && !isLiteralObject(old)) return this.#compareForeign(old, now, outer)
    if (this.#checker.isTupleType(old)) return this.#compareForeign(old, now, outer)
    const position = { ...outer, name: outer.name + this.#tagOf(old) }
    return [
      ...this.#compareMembers(old, now, position),
      ...this.#compareCalls(old.getCallSignatures(), now.getCallSignatures(), position),
      ...this.#compareCalls(old.getConstructSignatures(), now.getConstructSignatures(), position),
    ]
  }

  /** An array, promise or map of our types is compared by its type arguments. */
  #compareForeign(old: ts.Type, whole: ts.Type, position: Position): readonly string[] {
    const checker = this.#checker
    const parts = whole.isIntersection() ? whole.types : []
    const now = parts.find(({ symbol }) => symbol === old.symbol) ?? whole
    const areLists = checker.isArrayType(old) && checker.isArrayType(now)
    if (!areLists && old.symbol !== now.symbol) {
      return this.#fits(old, now, position.use)
        ? []
        : [`${position.name} has lost ${this.#describe(old)}`]
    }
    const nows = checker.getTypeArguments(now as ts.TypeReference)
    return checker.getTypeArguments(old as ts.TypeReference).flatMap((was, at) => {
      const is = nows[at]
      return is === undefined
        ? [`${position.name}[${at}] is gone`]
        : this.compare(was, is, position)
    })
  }

  #compareMembers(old: ts.Type, now: ts.Type, { name, use }: Position): readonly string[] {
    const [olds, nows] = [membersOf(old), membersOf(now)]
    const breaks = [...olds].flatMap(([key, was]) => {
      const is = nows.get(key)
      if (is === undefined) return [`${name}.${key} is gone`]
      const pair = [this.#checker.getTypeOfSymbol(was), this.#checker.getTypeOfSymbol(is)] as const
      return this.compare(...pair, { name: `${name}.${key}`, use })
    })
    const [wasItem, isItem] = [old.getStringIndexType(), now.getStringIndexType()]
    if (wasItem && isItem) breaks.push(...this.compare(wasItem, isItem, { name, use }))
    if (use !== 'supplies') return breaks
    const added = [...nows].filter(([key, is]) => !olds.has(key) && !isOptional(is))
    return [...breaks, ...added.map(([key]) => `${name}.${key} must now be supplied`)]
  }

  /** Every released overload needs a compatible current one. */
  #compareCalls(
    olds: readonly ts.Signature[],
    nows: readonly ts.Signature[],
    position: Position,
  ): readonly string[] {
    if (olds.length > 0 && nows.length === 0) return [`${position.name} cannot be called any more`]
    return olds.flatMap((was) => fewest(nows.map((is) => this.#compareCall(was, is, position))))
  }

  #compareCall(old: ts.Signature, now: ts.Signature, { name, use }: Position): readonly string[] {
    const breaks = old.parameters.flatMap((parameter, at) => {
      const position = { name: `${name}(${parameter.name})`, use: OPPOSITE[use] }
      if (at >= now.parameters.length) return [`${position.name} is gone`]
      return this.compare(
        old.getTypeParameterAtPosition(at),
        now.getTypeParameterAtPosition(at),
        position,
      )
    })
    const added = use === 'reads' ? now.parameters.slice(old.parameters.length) : []
    for (const { name: parameter, valueDeclaration } of added) {
      const { questionToken, dotDotDotToken } = valueDeclaration as ts.ParameterDeclaration
      if (!(questionToken ?? dotDotDotToken))
        breaks.push(`${name}(${parameter}) must now be supplied`)
    }
    const result = old.getReturnType()
    if (result.flags & ts.TypeFlags.Void && use !== 'supplies') return breaks
    return [...breaks, ...this.compare(result, now.getReturnType(), { name: `${name}()`, use })]
  }

  /** True if the current union member corresponds to the released one. */
  #isCounterpart(old: ts.Type, now: ts.Type, use: Use): boolean {
    if ((old.flags | now.flags) & OPEN) return (now.flags & OPEN) !== 0
    if (isObject(old) && isObject(now)) {
      const oldKinds = this.#kindsOf(old)
      return oldKinds.length === 0 || oldKinds.some((kind) => this.#kindsOf(now).includes(kind))
    }
    return this.#fits(old, now, use) || this.#checker.isTypeAssignableTo(old, now)
  }

  #fits(old: ts.Type, now: ts.Type, use: Use): boolean {
    const isRead = use !== 'supplies' && this.#checker.isTypeAssignableTo(now, old)
    return isRead || (use !== 'reads' && this.#checker.isTypeAssignableTo(old, now))
  }

  /** The members of a union. A branded number or string counts as a plain one. */
  #choicesOf(type: ts.Type): readonly ts.Type[] {
    return (type.isUnion() ? type.types : [type]).map((choice) =>
      choice.isIntersection() ? (choice.types.find((part) => !isObject(part)) ?? choice) : choice,
    )
  }

  #sortOf(type: ts.Type): string {
    if (isObject(type) || type.flags & OPEN) return 'object'
    if (type.flags & ts.TypeFlags.StringLike) return 'string'
    if (type.flags & ts.TypeFlags.ESSymbolLike) return 'symbol'
    return this.#checker.typeToString(this.#checker.getBaseTypeOfLiteralType(type))
  }

  /** The values of the discriminant `kind`. */
  #kindsOf(type: ts.Type): readonly string[] {
    const kind = type.getProperty('kind')
    const choices = kind === undefined ? [] : this.#choicesOf(this.#checker.getTypeOfSymbol(kind))
    return choices.flatMap((choice) => (choice.isStringLiteral() ? [choice.value] : []))
  }

  #tagOf(type: ts.Type): string {
    const kinds = this.#kindsOf(type)
    return kinds.length === 1 && ownNameOf(type) === undefined ? `[${kinds}]` : ''
  }

  #describe(type: ts.Type): string {
    const kinds = this.#kindsOf(type)
    return kinds.length > 0 ? `the kind ${kinds.join(', ')}` : this.#checker.typeToString(type)
  }
}

/** The name that Holdfast has given to a type, without the number that the record may have added. */
function ownNameOf(type: ts.Type): string | undefined {
  const symbol = type.aliasSymbol ?? type.getSymbol()
  if (symbol === undefined || isForeign(symbol) || !(symbol.flags & ts.SymbolFlags.Type))
    return undefined
  return symbol.name.startsWith('__') ? undefined : symbol.name.replace(/_\d+$/, '')
}

function membersOf(type: ts.Type): ReadonlyMap<string, ts.Symbol> {
  const isPublic = ({ name, valueDeclaration }: ts.Symbol): boolean =>
    !name.startsWith('#') &&
    !(valueDeclaration && ts.getCombinedModifierFlags(valueDeclaration) & ts.ModifierFlags.Private)
  // The compiler calls a member with a symbol as its key `__@name@number`.
  const members = type.getProperties().filter(isPublic)
  return new Map(members.map((member) => [member.name.replace(/^__(@\w+)@\d+$/, '$1'), member]))
}

function isObject(type: ts.Type): boolean {
  if (type.isIntersection()) return type.types.every(isObject)
  return (type.flags & ts.TypeFlags.Object) !== 0
}

/** True for a type such as `Partial<Options>`, which the language declares and which has our members. */
function isLiteralObject(type: ts.Type): boolean {
  return (
    ((type as ts.ObjectType).objectFlags & (ts.ObjectFlags.Mapped | ts.ObjectFlags.Anonymous)) !== 0
  )
}

function isOptional(member: ts.Symbol): boolean {
  return (member.flags & ts.SymbolFlags.Optional) !== 0
}

function fewest(results: readonly (readonly string[])[]): readonly string[] {
  return results.reduce((best, result) => (result.length < best.length ? result : best))
}
