/** A map that creates a missing value on first access through `of`. */
export class DefaultMap<Key, Record> extends Map<Key, Record> {
  readonly #create: () => Record

  constructor(create: () => Record) {
    super()
    this.#create = create
  }

  of(key: Key): Record {
    const record = this.get(key) ?? this.#create()
    this.set(key, record)
    return record
  }
}
