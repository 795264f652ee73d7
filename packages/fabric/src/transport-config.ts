import { checkRange } from '@mycelium/interface'
import { checkType, givenOptions } from '@mycelium/interface/arguments'
import {
  HANDLERS_DEFAULT,
  MESSAGE_BYTES_DEFAULT,
  MESSAGE_BYTES_LIMIT,
  QUEUE_MAX,
  QUEUE_MESSAGES_OF_LONGEST,
  STREAM_RETRY_MS,
} from './constants.ts'
import type { LaneConfig } from './lane.ts'
import { FRAME_OVERHEAD_BYTES } from './wire.ts'

export interface TransportInit {
  /**
   * The 1 to 4 supported versions as `<major>.<minor>`, newest first. The newest that both ends
   * support is used.
   * @default ['1.0']
   */
  readonly versions?: readonly string[]
  /**
   * The maximum message size, 1..4_194_304 bytes, equal on all nodes.
   * @default 262_144
   */
  readonly messageBytesMax?: number
  /**
   * The maximum concurrent requests from one peer, 1..1_024. More are refused.
   * @default 32
   */
  readonly handlersMax?: number
  /**
   * The size of each peer's send queue in bytes, at least one maximum-size message. A larger queue
   * tolerates longer stalls, but costs memory and delivers older messages.
   * @default 4 maximum-size messages
   */
  readonly queueBytesMax?: number
  /**
   * The most messages and requests in each peer's send queue, 1..65_536.
   * @default 1_024
   */
  readonly queueMax?: number
}

const NAME = /^[a-z][a-z0-9-]{0,31}$/
const VERSION = /^(?:0|[1-9]\d{0,3})\.(?:0|[1-9]\d{0,3})$/
const VERSIONS_MAX = 4
const HANDLERS_MAX = 1_024
const QUEUE_LIMIT = 65_536
const QUEUE_BYTES_MAX = 2 ** 26

/**
 * Applies the defaults to `init` and validates it.
 * @throws {TypeError} the name or a version is invalid
 * @throws {RangeError} a value is out of bounds
 */
export function resolveTransport(
  name: string,
  given: TransportInit,
): { readonly protocols: readonly string[]; readonly lanes: LaneConfig } {
  checkType('name', name, 'string')
  const init = givenOptions('transport', given, {
    versions: 'strings?',
    messageBytesMax: 'number?',
    handlersMax: 'number?',
    queueBytesMax: 'number?',
    queueMax: 'number?',
  })
  const { versions = ['1.0'], queueMax = QUEUE_MAX } = init
  if (!NAME.test(name)) throw new TypeError(`name must match ${NAME}, got ${name}`)
  if (versions.length < 1 || versions.length > VERSIONS_MAX) {
    throw new RangeError(`versions must be 1..${VERSIONS_MAX}, got ${versions.length}`)
  }
  for (const version of versions) {
    if (!VERSION.test(version)) {
      throw new TypeError(`versions must be <major>.<minor>, got ${version}`)
    }
  }
  if (new Set(versions).size < versions.length) {
    throw new TypeError(`versions must differ, got ${versions.join()}`)
  }
  const messageBytesMax = init.messageBytesMax ?? MESSAGE_BYTES_DEFAULT
  const handlersMax = init.handlersMax ?? HANDLERS_DEFAULT
  const longest = messageBytesMax + FRAME_OVERHEAD_BYTES
  const queueBytesMax = init.queueBytesMax ?? QUEUE_MESSAGES_OF_LONGEST * longest
  checkRange('messageBytesMax', messageBytesMax, [1, MESSAGE_BYTES_LIMIT])
  checkRange('handlersMax', handlersMax, [1, HANDLERS_MAX])
  checkRange('queueBytesMax', queueBytesMax, [longest, QUEUE_BYTES_MAX])
  checkRange('queueMax', queueMax, [1, QUEUE_LIMIT])
  return {
    protocols: versions.map((version) => `/mycelium/${name}/${version}`),
    lanes: {
      messageBytesMax,
      handlersMax,
      queueBytesMax,
      queueMax,
      retryMs: STREAM_RETRY_MS,
    },
  }
}
