/** The options with which `cborg` decodes only the forms that we encode, and maps as `Map`. */
export const STRICT_CBOR = {
  useMaps: true,
  strict: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowInfinity: false,
  allowNaN: false,
  rejectDuplicateMapKeys: true,
  tags: {},
} as const

/** Reads and checks the fields of a decoded map, each once. A protocol adds its kinds of fields. */
export class FieldReader {
  /** The fields that have not been read. */
  protected readonly unread: Map<string, unknown>
  readonly #Failure: new (why: string) => Error

  /** @param Failure - the class of the errors, which is thrown at once if `map` is no `Map` */
  constructor(map: unknown, Failure: new (why: string) => Error) {
    if (!(map instanceof Map)) throw new Failure('not a map')
    this.unread = map as Map<string, unknown>
    this.#Failure = Failure
  }

  has(key: string): boolean {
    return this.unread.has(key)
  }

  integer(key: string, min: number, max: number = Number.MAX_SAFE_INTEGER): number {
    const value = this.take(key)
    if (typeof value !== 'number' || !Number.isInteger(value) || value < min || value > max) {
      throw new this.#Failure(`${key} must be an integer from ${min} to ${max}`)
    }
    return value
  }

  protected take(key: string): unknown {
    const value = this.unread.get(key)
    this.unread.delete(key)
    return value
  }
}
