/** Converts the values of a store's calls to and from bytes. */
import { isUtf8 } from 'node:buffer'
import { quoted } from '../quoted.ts'
import { bytesOf, textOf } from './simple-calls.ts'
import type { JsonChange, JsonItem, StoreChange, StoreItem } from './key-types.ts'

export interface ValueCodec<Written, Read, Item, Change> {
  encode(value: Written): Uint8Array
  decode(key: string, bytes: Uint8Array): Read
  itemOf(key: string, bytes: Uint8Array): Item
  /** It never throws, because one value would otherwise end every watch of its prefix. */
  changeOf(key: string, bytes: Uint8Array | undefined): Change
}

const LENIENT = new TextDecoder('utf-8', { ignoreBOM: true })

function textItemOf(key: string, bytes: Uint8Array): StoreItem {
  const value = LENIENT.decode(bytes)
  return isUtf8(bytes) ? { key, value } : { key, value, bytes: bytes.slice() }
}

export const TEXT_CODEC: ValueCodec<string | Uint8Array, string, StoreItem, StoreChange> = {
  encode: bytesOf,
  decode: textOf,
  itemOf: textItemOf,
  changeOf: (key, bytes) => (bytes ? textItemOf(key, bytes) : { key, value: undefined }),
}

export function createJsonCodec<T>(
  parse: (value: unknown) => T,
): ValueCodec<T, T, JsonItem<T>, JsonChange<T>> {
  const decode = (key: string, bytes: Uint8Array): T => {
    try {
      return parse(JSON.parse(textOf(key, bytes)))
    } catch (cause) {
      throw new TypeError(`key ${quoted(key)} must hold JSON of this type: ${String(cause)}`, {
        cause,
      })
    }
  }
  return {
    encode: (value) => {
      const text = JSON.stringify(value) as string | undefined
      if (text === undefined) throw new TypeError(`value must be JSON, got ${typeof value}`)
      return bytesOf(text)
    },
    decode,
    itemOf: (key, bytes) => ({ key, value: decode(key, bytes) }),
    changeOf: (key, bytes) => {
      try {
        return { key, value: bytes && decode(key, bytes) }
      } catch (error) {
        return { key, value: undefined, error: error as Error }
      }
    },
  }
}
