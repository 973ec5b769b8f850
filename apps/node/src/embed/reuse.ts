/** Keeps embedded clusters on `globalThis`, because a hot reload may evaluate this module again, too. */

const REGISTRY = Symbol.for('holdfast.embedded')

/** Calls `start` unless the key has a value. The key is free again when `start` rejects or calls `forget`. */
export function reuseOrStart<Value>(
  key: string,
  start: (forget: () => void) => Promise<Value>,
): Promise<Value> {
  const registry: Map<string, Promise<Value>> = Reflect.get(globalThis, REGISTRY) ?? new Map()
  Reflect.set(globalThis, REGISTRY, registry)
  const known = registry.get(key)
  if (known !== undefined) return known
  const forget = (): void => {
    if (registry.get(key) === started) registry.delete(key)
  }
  const started = start(forget)
  registry.set(key, started)
  started.catch(forget)
  return started
}
