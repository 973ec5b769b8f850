/**
 * The building blocks of redaction. `fields` needs a rule for each field, even an optional one, and `show` takes no
 * object. So a new field at any depth does not compile until somebody has decided who may see it.
 */
import type { User } from './user.ts'

/** The user who gets an event. */
export interface Viewer {
  readonly user: User
  userOf(name: string): User | undefined
}

type Leaf = string | number | bigint | boolean | Uint8Array
export type Redactor<Value> = (value: Value, viewer: Viewer) => Value
type Condition<Item> = (item: Item, viewer: Viewer) => boolean
type Rule<Value, Item> = (value: NonNullable<Value>, viewer: Viewer, item: Item) => Value
type Rules<Item> = { readonly [Key in keyof Required<Item>]: Rule<Item[Key], Item> }

export const show = <Value extends Leaf>(value: Value): Value => value
export const hide = (): undefined => undefined

/** A field without a rule, as from a node of a later release, is hidden. */
export function fields<Item extends object>(rules: NoInfer<Rules<Item>>): Redactor<Item> {
  const ruleOf = new Map(Object.entries(rules)) as Map<string, Rule<Item[keyof Item], Item>>
  return (item, viewer) => {
    const shown = {} as Item
    for (const key in item) {
      const value = item[key] ?? undefined
      const redacted = value === undefined ? value : ruleOf.get(key)?.(value, viewer, item)
      if (redacted !== undefined) shown[key as keyof Item] = redacted
    }
    return shown
  }
}

/** Redacts the items of a list, and drops those that fail the condition. */
export function each<Item>(
  redact: NoInfer<Redactor<Item>>,
  isVisible: NoInfer<Condition<Item>> = () => true,
): Redactor<readonly Item[]> {
  return (list, viewer) =>
    list.filter((item) => isVisible(item, viewer)).map((item) => redact(item, viewer))
}

/** Hides an optional field unless its object meets the condition. */
export function when<Value, Item>(
  isVisible: Condition<Item>,
  redact: NoInfer<Redactor<Value>>,
): (value: Value, viewer: Viewer, item: Item) => Value | undefined {
  return (value, viewer, item) => (isVisible(item, viewer) ? redact(value, viewer) : undefined)
}
