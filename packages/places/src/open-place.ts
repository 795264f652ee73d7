import { checkPlaceCall, type Closable } from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkReleasedOptions,
  checkType,
  givenOptions,
} from '@mycelium/interface/arguments'
import { Connection } from './connection.ts'
import { TIMEOUT_MS_DEFAULT } from './constants.ts'
import type { OpenedPlace, PlaceInit } from './types.ts'

/**
 * Opens a witness. It does no I/O before the first call, so an unreachable witness can be opened.
 * An idle one does not keep the process alive.
 *
 * @param url - `file:///mnt/nas/garden`, `s3://bucket/garden?endpoint=https://host&region=name`,
 * `davs://nas/garden` (`dav:` without TLS), or the read-only `https://host/garden`
 * @throws {RangeError} `url` or a value of `init` is invalid
 */
export function openPlace(url: string, init: PlaceInit = {}): OpenedPlace & Closable {
  checkType('url', url, 'string')
  checkReleasedOptions('openPlace', init, { login: 'object?', timeoutMs: 'number?' })
  const { login, timeoutMs = TIMEOUT_MS_DEFAULT } = init
  const connection = new Connection(url, login, timeoutMs)
  const { backend } = connection
  return {
    url: connection.url,
    create: async (path, data, options) => {
      const shape = { ...ABORT_OPTIONS, beside: 'array?' } as const
      const { beside = [], ...rest } = givenOptions('create', options, shape)
      checkType('data', data, 'bytes')
      checkPlaceCall(path, data, beside)
      return connection.run((signal) => backend.create({ path, data }, beside, signal), rest)
    },
    read: async (path, options) => {
      checkPlaceCall(path)
      const found = await connection.run((signal) => backend.read(path, signal), options)
      return found && new Uint8Array(found)
    },
    write: async (path, data, options) => {
      checkType('data', data, 'bytes')
      checkPlaceCall(path, data)
      await connection.run((signal) => backend.write({ path, data }, signal), options)
    },
    remove: async (path, options) => {
      checkPlaceCall(path)
      await connection.run((signal) => backend.remove(path, signal), options)
    },
    isServedHere: (options) => connection.run((signal) => backend.isServedHere(signal), options),
    close: async () => connection.close(),
    [Symbol.asyncDispose]: async () => connection.close(),
  }
}
