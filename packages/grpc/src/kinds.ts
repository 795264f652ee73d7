/** Field types, with their binary and JSON encodings (Protocol Buffers, "ProtoJSON Format"). */
import { type Reader, SIZED, VARINT, type Writer } from './bytes.ts'
import { malformed } from './errors.ts'

/**
 * The codec of a field type.
 *
 * @typeParam Read - the decoded type
 * @typeParam Written - the type that can be encoded
 */
export interface Kind<Read, Written = Read> {
  readonly wireType: number
  /** The default value, which is never sent. Message types have none and default to `undefined`. */
  readonly empty?: Read
  read(reader: Reader, depth: number): Read
  write(writer: Writer, value: Written): void
  fromJson(json: unknown, depth: number): Read
  toJson(value: Written): unknown
}

/** A field type that has a default value. */
export interface Scalar<Value> extends Kind<Value> {
  readonly empty: Value
}

/** Returns the error for a JSON value of the wrong type. */
export function wrongJson(json: unknown, wanted: string): Error {
  const got = typeof json === 'object' ? 'a list or an object' : JSON.stringify(json).slice(0, 40)
  return malformed(`${wanted} is wanted, got ${got}`)
}

function integerOf(json: unknown): bigint {
  if (Number.isInteger(json) || (typeof json === 'string' && /^-?\d{1,20}$/.test(json))) {
    return BigInt.asIntN(64, BigInt(json as number | string))
  }
  throw wrongJson(json, 'a whole number')
}

function base64Of(json: unknown): Buffer {
  if (typeof json === 'string' && /^[\w+/-]*={0,2}$/.test(json)) return Buffer.from(json, 'base64')
  throw wrongJson(json, 'base64')
}

/** An `int64` as a number. Also serves `int32` and unsigned types where 53 bits are enough. */
export const int64: Scalar<number> = {
  wireType: VARINT,
  empty: 0,
  read: (reader) => reader.number(),
  write: (writer, value) => writer.number(value),
  fromJson: (json) => Number(integerOf(json)),
  toJson: String,
}

/** An `int64` as a bigint, for values that need all 64 bits. */
export const bigInt64: Scalar<bigint> = {
  wireType: VARINT,
  empty: 0n,
  read: (reader) => reader.bigint(),
  write: (writer, value) => writer.bigint(value),
  fromJson: integerOf,
  toJson: String,
}

export const bool: Scalar<boolean> = {
  wireType: VARINT,
  empty: false,
  read: (reader) => reader.number() !== 0,
  write: (writer, value) => writer.number(value ? 1 : 0),
  fromJson: (json) => {
    if (typeof json !== 'boolean') throw wrongJson(json, 'true or false')
    return json
  },
  toJson: (value) => value,
}

export const string: Scalar<string> = {
  wireType: SIZED,
  empty: '',
  read: (reader) => reader.text('utf8'),
  write: (writer, value) => writer.text(value, 'utf8'),
  fromJson: (json) => {
    if (typeof json !== 'string') throw wrongJson(json, 'text')
    return json
  },
  toJson: (value) => value,
}

/** A `bytes` field. The decoded value is a view of the message, not a copy. */
export const bytes: Scalar<Uint8Array> = {
  wireType: SIZED,
  empty: new Uint8Array(),
  read: (reader) => reader.bytes(),
  write: (writer, value) => writer.bytes(value),
  fromJson: (json) => new Uint8Array(base64Of(json)),
  toJson: (value) => Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64'),
}

/** A `bytes` field as a latin1 string, which sorts bytewise and can be a map key. */
export const byteString: Scalar<string> = {
  wireType: SIZED,
  empty: '',
  read: (reader) => reader.text('latin1'),
  write: (writer, value) => writer.text(value, 'latin1'),
  fromJson: (json) => base64Of(json).toString('latin1'),
  toJson: (value) => Buffer.from(value, 'latin1').toString('base64'),
}

/** Declares an enum from its names, numbered from 0. Other numbers are rejected. */
export function enumeration<const Name extends string>(
  names: readonly [Name, ...Name[]],
): Scalar<Name> {
  const nameOf = (given: unknown): Name => {
    const name = typeof given === 'number' ? names[given] : names.find((one) => one === given)
    if (name === undefined) throw wrongJson(given, `one of ${names.join(', ')}`)
    return name
  }
  return {
    wireType: VARINT,
    empty: names[0],
    read: (reader) => nameOf(reader.number()),
    write: (writer, value) => writer.number(names.indexOf(value)),
    fromJson: nameOf,
    toJson: (value) => value,
  }
}
