/**
 * Codecs for canonical CBOR, each defined once for both directions. A struct is the list of its
 * fields in declaration order, so that order is part of the format.
 */
import { decodeCanonical, encodeCanonical, type CborValue } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { checkType, type ArgumentType } from '@mycelium/interface/arguments'
import { MalformedError } from './errors.ts'

/** A SHA-256 hash in lower-case hexadecimal. It takes 32 bytes on the wire. */
export type Hash = string

/**
 * The bytes assumed per CBOR item, which bounds a decoder's memory. The densest long input is empty
 * changes, with 7 items in 74 bytes.
 */
const ITEM_BYTES = 10
const ITEMS_FREE = 1_024

export interface Codec<Value> {
  write(value: Value): CborValue
  /** @throws {MalformedError} */
  read(cbor: CborValue | undefined): Value
  /**
   * Checks the types, but not the bounds, of all parts of the argument `name`.
   * @throws {TypeError} one is wrong
   */
  check?(name: string, value: Value): void
}

/**
 * Returns an argument of a public function after checking the types of all its parts.
 * @throws {TypeError} one is wrong
 */
export function checked<Value>(name: string, codec: Codec<Value>, value: Value): Value {
  codec.check?.(name, value)
  return value
}

export function encode<Value>(codec: Codec<Value>, value: Value): Uint8Array {
  return encodeCanonical(codec.write(value))
}

/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED`, and nothing else */
export function decode<Value>(codec: Codec<Value>, input: Uint8Array, bytesMax: number): Value {
  let cbor: CborValue
  try {
    checkType('bytes', input, 'bytes')
    cbor = decodeCanonical(input, {
      bytesMax,
      itemsMax: Math.ceil(bytesMax / ITEM_BYTES) + ITEMS_FREE,
    })
  } catch (cause) {
    throw new MalformedError((cause as Error).message, { cause })
  }
  return codec.read(cbor)
}

function expected(what: string): never {
  throw new MalformedError(`expected ${what}`)
}

function plain<Value extends CborValue>(
  type: ArgumentType,
  what: string,
  fits: (cbor: unknown) => boolean,
): Codec<Value> {
  return {
    write: (value) => value,
    read: (cbor) => (fits(cbor) ? (cbor as Value) : expected(what)),
    check: (name, value) => checkType(name, value, type),
  }
}

export const integer = (min = 0, max: number = Number.MAX_SAFE_INTEGER): Codec<number> =>
  plain(
    'number',
    `an integer of ${min} to ${max}`,
    (it) => typeof it === 'number' && it >= min && it <= max,
  )

export const bytes = (min: number, max: number = min): Codec<Uint8Array> =>
  plain(
    'bytes',
    `${min} to ${max} bytes`,
    (it) => it instanceof Uint8Array && it.length >= min && it.length <= max,
  )

export const text = (charsMax: number): Codec<string> =>
  plain(
    'string',
    `at most ${charsMax} characters`,
    (it) => typeof it === 'string' && it.length <= charsMax,
  )

export const oneOf = <const Value extends string | number | boolean>(
  ...values: Value[]
): Codec<Value> =>
  plain(typeof values[0] as 'string' | 'number' | 'boolean', values.join(' or '), (it) =>
    values.includes(it as Value),
  )

export const NODE: Codec<NodeId> = plain(
  'string',
  'the id of a node',
  (it) => typeof it === 'string' && /^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/.test(it),
)

const DIGEST = bytes(32)
/** These convert hexadecimal digits without a branch, which is slow on random data. */
const codeOf = (digit: number): number => '0123456789abcdef'.charCodeAt(digit)
const digitOf = (code: number): number => (code & 15) + 9 * (code >> 6)

export const HASH: Codec<Hash> = {
  write(hash) {
    const digest = new Uint8Array(hash.length >> 1)
    for (let at = 0; at < digest.length; at++) {
      digest[at] = (digitOf(hash.charCodeAt(2 * at)) << 4) | digitOf(hash.charCodeAt(2 * at + 1))
    }
    return digest
  },
  read(cbor) {
    const digest = DIGEST.read(cbor)
    const codes = new Array<number>(2 * digest.length)
    for (let at = 0; at < digest.length; at++) {
      codes[2 * at] = codeOf(digest[at]! >> 4)
      codes[2 * at + 1] = codeOf(digest[at]! & 15)
    }
    return String.fromCharCode(...codes)
  },
  check: (name, hash) => checkType(name, hash, 'string'),
}

function itemsOf(cbor: CborValue | undefined, min: number, max: number): readonly CborValue[] {
  const fits = Array.isArray(cbor) && cbor.length >= min && cbor.length <= max
  return fits ? (cbor as readonly CborValue[]) : expected(`a list of ${min} to ${max}`)
}

export const list = <Item>(item: Codec<Item>, max: number, min = 0): Codec<readonly Item[]> => ({
  write: (items) => items.map((it) => item.write(it)),
  read: (cbor) => itemsOf(cbor, min, max).map((it) => item.read(it)),
  check(name, items) {
    checkType(name, items, 'array')
    for (const [index, it] of items.entries()) item.check?.(`${name}[${index}]`, it)
  },
})

export const pair = <A, B>(first: Codec<A>, second: Codec<B>): Codec<readonly [A, B]> => ({
  write: ([a, b]) => [first.write(a), second.write(b)],
  read(cbor) {
    const [a, b] = itemsOf(cbor, 2, 2)
    return [first.read(a), second.read(b)]
  },
  check(name, both) {
    checkType(name, both, 'array')
    first.check?.(`${name}[0]`, both[0])
    second.check?.(`${name}[1]`, both[1])
  },
})

export const optional = <Value>(codec: Codec<Value>): Codec<Value | undefined> => ({
  write: (value) => (value === undefined || value === null ? null : codec.write(value)),
  read: (cbor) => (cbor === null ? undefined : codec.read(cbor)),
  check: (name, value) => value === undefined || value === null || codec.check?.(name, value),
})

/** Embeds a value as a byte string, because canonical CBOR limits how deep lists nest. */
export const nested = <Value>(codec: Codec<Value>, bytesMax: number): Codec<Value> => ({
  write: (value) => encode(codec, value),
  read: (cbor) => decode(codec, bytes(0, bytesMax).read(cbor), bytesMax),
  check: (name, value) => codec.check?.(name, value),
})

type Fields<Value> = { readonly [Name in keyof Value]-?: Codec<Value[Name]> }

export function struct<Value>(fields: Fields<Value>): Codec<Value> {
  const names = Object.keys(fields) as (keyof Value)[]
  return {
    write: (value) => names.map((name) => fields[name].write(value[name])),
    read(cbor) {
      const items = itemsOf(cbor, names.length, names.length)
      const value = {} as Value
      names.forEach((name, index) => (value[name] = fields[name].read(items[index])))
      return value
    },
    check(path, value) {
      checkType(path, value, 'object')
      for (const name of names) fields[name].check?.(`${path}.${String(name)}`, value[name])
    },
  }
}

/** The fields of each case of a union, by its `type`. */
export type Cases<Value extends { readonly type: string }> = {
  readonly [Case in Value as Case['type']]: Fields<Omit<Case, 'type'>>
}

/** A tagged union: a struct whose first field, `type`, says which others follow. */
export function union<Value extends { readonly type: string }>(cases: Cases<Value>): Codec<Value> {
  const codecs = new Map<unknown, Codec<Value>>()
  for (const [type, fields] of Object.entries<object>(cases)) {
    codecs.set(type, struct({ type: oneOf(type), ...fields } as unknown as Fields<Value>))
  }
  const codecOf = (type: unknown): Codec<Value> =>
    codecs.get(type) ?? expected(Object.keys(cases).join(' or '))
  return {
    write: (value) => codecOf(value.type).write(value),
    read: (cbor) => codecOf(Array.isArray(cbor) ? cbor[0] : undefined).read(cbor),
    check(name, value) {
      checkType(name, value, 'object')
      checkType(`${name}.type`, value.type, 'string')
      codecOf(value.type).check?.(name, value)
    },
  }
}
