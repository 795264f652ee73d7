/** Declares proto3 messages by their fields, and encodes and decodes them. */
import { Reader, SIZED, VARINT, Writer } from './bytes.ts'
import { malformed } from './errors.ts'
import { type Kind, wrongJson } from './kinds.ts'

/** The maximum nesting depth of messages, far below what the stack holds. */
const DEPTH_MAX = 100

/**
 * A field's number and type. `repeated` makes it a list. Declare a `map` as a list of messages with
 * `key` 1 and `value` 2, and the members of a `oneof` as ordinary fields.
 */
export type Field = readonly [number: number, kind: Kind<unknown, never>, count?: 'repeated']
export type Fields = Readonly<Record<string, Field>>

/** The decoded type of a {@link Kind}. */
export type ReadOf<K> = K extends Kind<infer Read, never> ? Read : never
/** The type that a {@link Kind} can encode. */
export type WrittenOf<K> = K extends { write(writer: Writer, value: infer W): void } ? W : never

/** A decoded message. Every field has a value, except nested messages that were not sent. */
export type Decoded<F extends Fields> = {
  readonly [Name in keyof F]: F[Name][2] extends 'repeated'
    ? readonly ReadOf<F[Name][1]>[]
    : ReadOf<F[Name][1]> | (F[Name][1] extends { readonly empty: unknown } ? never : undefined)
}

/** A message to encode. Every field is optional. */
export type Encodable<F extends Fields> = {
  readonly [Name in keyof F]?:
    | (F[Name][2] extends 'repeated' ? readonly WrittenOf<F[Name][1]>[] : WrittenOf<F[Name][1]>)
    | undefined
}

/** The codec of a message type. */
export interface Message<Read, Written = Read> extends Kind<Read, Written> {
  /**
   * Decodes a message and skips unknown fields.
   * @throws {GrpcError} `INVALID_ARGUMENT`
   */
  decode(bytes: Uint8Array): Read
  /**
   * @param headBytes - bytes reserved at the start for the caller to fill
   * @default 0
   */
  encode(value: Written, headBytes?: number): Buffer
}

/** Declares a message type. Name `fields` as in the `.proto` file; JSON uses the same names. */
export function message<const F extends Fields>(fields: F): Message<Decoded<F>, Encodable<F>> {
  // SAFETY: it reads and writes the fields by the kinds from which these types are made.
  return new Declared(fields) as unknown as Message<Decoded<F>, Encodable<F>>
}

/** Refers to a type lazily, for recursive messages. */
export function later<Read, Written>(get: () => Kind<Read, Written>): Kind<Read, Written> {
  return {
    wireType: SIZED,
    read: (reader, depth) => get().read(reader, depth),
    write: (writer, value) => get().write(writer, value),
    fromJson: (json, depth) => get().fromJson(json, depth),
    toJson: (value) => get().toJson(value),
  }
}

type Values = Record<string, unknown>

interface Slot {
  readonly name: string
  readonly tag: number
  readonly kind: Kind<unknown>
  readonly isRepeated: boolean
}

const NONE: readonly unknown[] = Object.freeze([])

class Declared implements Message<Values> {
  readonly wireType = SIZED
  readonly #slots: Slot[] = []
  readonly #byNumber = new Map<number, Slot>()
  readonly #empty: Values

  constructor(fields: Fields) {
    for (const [name, [number, kind, count]] of Object.entries(fields)) {
      const tag = number * 8 + kind.wireType
      const slot = { name, tag, kind: kind as Kind<unknown>, isRepeated: count === 'repeated' }
      this.#slots.push(slot)
      this.#byNumber.set(number, slot)
    }
    this.#empty = Object.fromEntries(
      this.#slots.map(({ name, kind, isRepeated }) => [name, isRepeated ? NONE : kind.empty]),
    )
  }

  decode(bytes: Uint8Array): Values {
    return this.#readFields(new Reader(bytes), 0)
  }

  read(reader: Reader, depth: number): Values {
    const outer = reader.enter()
    const values = this.#readFields(reader, deeper(depth))
    reader.leave(outer)
    return values
  }

  #readFields(reader: Reader, depth: number): Values {
    const values = { ...this.#empty }
    while (!reader.isDone) {
      const tag = reader.number()
      const slot = this.#byNumber.get(tag >>> 3)
      if (slot === undefined) reader.skip(tag & 7)
      else if (tag === slot.tag) set(values, slot, slot.kind.read(reader, depth))
      else if (slot.isRepeated && slot.kind.wireType === VARINT && (tag & 7) === SIZED) {
        const outer = reader.enter() // packed
        while (!reader.isDone) set(values, slot, slot.kind.read(reader, depth))
        reader.leave(outer)
      } else throw malformed(`${slot.name} is of type ${tag & 7}`)
    }
    return values
  }

  encode(values: Values, headBytes = 0): Buffer {
    const writer = new Writer(headBytes)
    this.#writeFields(writer, values)
    return writer.result
  }

  write(writer: Writer, values: Values): void {
    const opened = writer.open()
    this.#writeFields(writer, values)
    writer.close(opened)
  }

  #writeFields(writer: Writer, values: Values): void {
    for (const { name, tag, kind, isRepeated } of this.#slots) {
      const value = values[name]
      if (isEmpty(value, kind)) continue
      for (const one of isRepeated ? (value as unknown[]) : [value]) {
        writer.number(tag)
        kind.write(writer, one)
      }
    }
  }

  fromJson(json: unknown, depth: number): Values {
    if (typeof json !== 'object' || json === null || Array.isArray(json)) {
      throw wrongJson(json, 'an object')
    }
    const values = { ...this.#empty }
    for (const slot of this.#slots) {
      const inCamelCase = slot.name.replaceAll(/_(.)/g, (_, next: string) => next.toUpperCase())
      const given = (json as Values)[slot.name] ?? (json as Values)[inCamelCase]
      if (given === undefined || given === null) continue
      if (slot.isRepeated && !Array.isArray(given)) throw wrongJson(given, 'a list')
      for (const one of slot.isRepeated ? (given as unknown[]) : [given]) {
        set(values, slot, slot.kind.fromJson(one, deeper(depth)))
      }
    }
    return values
  }

  toJson(values: Values): Values {
    const json: Values = {}
    for (const { name, kind, isRepeated } of this.#slots) {
      const value = values[name]
      if (isEmpty(value, kind)) continue
      json[name] = isRepeated
        ? (value as unknown[]).map((one) => kind.toJson(one))
        : kind.toJson(value)
    }
    return json
  }
}

function deeper(depth: number): number {
  if (depth >= DEPTH_MAX) throw malformed(`it is nested more than ${DEPTH_MAX} times`)
  return depth + 1
}

function set(values: Values, { name, isRepeated }: Slot, value: unknown): void {
  if (!isRepeated) values[name] = value
  else if (values[name] === NONE) values[name] = [value]
  else (values[name] as unknown[]).push(value)
}

function isEmpty(value: unknown, { empty }: Kind<unknown>): boolean {
  if (value === undefined || value === empty) return true
  return (Array.isArray(value) || value instanceof Uint8Array) && value.length === 0
}
