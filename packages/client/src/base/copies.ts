/**
 * A process may load this package twice, as Next.js does, and pass the objects of one copy to the functions of the
 * other. So those are recognized by registered symbols, and process-wide state lives on `globalThis`.
 */

/** Raise this in a release that changes what is shared. Copies with different numbers use only the public API. */
const LAYOUT = 2

export function sharedSymbol(name: string): symbol {
  return Symbol.for(`holdfast.client.${LAYOUT}.${name}`)
}

/** The value that the first copy has given for this name. */
export function sharedValue<Value>(name: string, initial: Value): Value {
  const key = sharedSymbol(name)
  if (!(key in globalThis)) Reflect.defineProperty(globalThis, key, { value: initial })
  return Reflect.get(globalThis, key) ?? initial
}

/** Lets `instanceof` accept the instances of this class in any copy. */
export function shareClass(name: string, type: { readonly prototype: object }): void {
  const brand = sharedSymbol(name)
  Object.defineProperty(type.prototype, brand, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value: (value: Record<symbol, unknown> | undefined) => value?.[brand] === true,
  })
}
