/** Fields that may be absent may also be given as undefined. */
type Given<Fields> = {
  readonly [Key in keyof Fields]: Partial<Pick<Fields, Key>> extends Pick<Fields, Key>
    ? Fields[Key] | undefined
    : Fields[Key]
}

/**
 * Leaves out the fields that are undefined. A field that may be absent must not be there with the value `undefined`:
 * messages have no such fields.
 */
export function defined<Fields extends object>(fields: Given<Fields>): Fields {
  const result: Partial<Fields> = {}
  for (const name in fields) {
    if (fields[name] !== undefined) result[name] = fields[name] as Fields[typeof name]
  }
  return result as Fields
}

/**
 * A mutable record whose optional fields are added one by one. Hot paths build their messages this way,
 * because a spread costs many times as much.
 */
export type Draft<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] }
