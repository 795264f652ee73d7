/**
 * The wire format between a VM's host and a gateway. Each message has a 40-byte little-endian
 * header: the type (u8), seven zero bytes, and four 64-bit numbers, which are 0 where unused.
 * Frames follow the header unchanged.
 */
import { readBatch } from './core/frame-batch.ts'
import type { GatewayMessage, HostMessage } from './core/gateway-port.ts'
import { GatewayMessageError } from './errors.ts'

/**
 * Returns the purpose of the channels between a VM's hosts and its gateways. Any change to the
 * messages needs a new version number here, except the use of a number that was 0 and ignored.
 */
export function purposeOf(vm: string): string {
  return `vm/${vm}/port/1`
}

const HEADER_BYTES = 40
type HostType = HostMessage['type']
type GatewayType = GatewayMessage['type']
const HOST_TYPES: Readonly<Record<HostType, number>> = {
  activate: 1,
  sent: 2,
  hold: 3,
  release: 4,
  open: 5,
}
const GATEWAY_TYPES: Readonly<Record<GatewayType, number>> = {
  activated: 16,
  fenced: 17,
  arrived: 18,
}

/** Encodes a message as one or two parts, without copying its frames. */
export function encodeHostMessage(message: HostMessage): readonly Uint8Array[] {
  const { fencing } = message
  const type = HOST_TYPES[message.type]
  switch (message.type) {
    case 'activate': {
      const { from, received } = message
      return [encodeHeader(type, fencing, from?.fencing, from?.counter, received)]
    }
    case 'sent':
      return [encodeHeader(type, fencing, message.checkpoint), message.frames.bytes]
    case 'hold':
      return [encodeHeader(type, fencing, 0, message.received)]
    case 'release':
      return [encodeHeader(type, fencing, message.checkpoint, message.received)]
    case 'open':
      return [encodeHeader(type, fencing)]
  }
}

/** Encodes a gateway's message like {@link encodeHostMessage}. */
export function encodeGatewayMessage(message: GatewayMessage): readonly Uint8Array[] {
  const type = GATEWAY_TYPES[message.type]
  switch (message.type) {
    case 'activated':
      return [encodeHeader(type, message.fencing, message.mac)]
    case 'fenced':
      return [encodeHeader(type, message.fencing)]
    case 'arrived':
      return [encodeHeader(type, 0n, message.sequence), message.frames.bytes]
  }
}

/** @throws {GatewayMessageError} `ERR_GATEWAY_MESSAGE` */
export function decodeHostMessage(bytes: Uint8Array): HostMessage {
  const { type, fencing, numbers, rest } = decode(bytes, HOST_TYPES)
  const [first, second, third] = numbers
  switch (type) {
    case 'activate': {
      const activation = { type, fencing, received: toNumber(third) } as const
      expectNothing(rest)
      if (first === 0n) return activation
      if (first >= fencing)
        throw new GatewayMessageError(`fencing epoch ${fencing} cannot resume from epoch ${first}`)
      return { ...activation, from: { fencing: first, counter: toNumber(second) } }
    }
    case 'sent':
      return { type, fencing, checkpoint: toNumber(first), frames: readBatch(rest) }
    case 'hold':
      expectNothing(rest)
      return { type, fencing, received: toNumber(second) }
    case 'release':
      expectNothing(rest)
      return { type, fencing, checkpoint: toNumber(first), received: toNumber(second) }
    case 'open':
      expectNothing(rest)
      return { type, fencing }
  }
}

/** @throws {GatewayMessageError} `ERR_GATEWAY_MESSAGE` */
export function decodeGatewayMessage(bytes: Uint8Array): GatewayMessage {
  const { type, fencing, numbers, rest } = decode(bytes, GATEWAY_TYPES)
  switch (type) {
    case 'activated':
      expectNothing(rest)
      return { type, fencing, ...(numbers[0] > 0n && { mac: toNumber(numbers[0]) }) }
    case 'fenced':
      expectNothing(rest)
      return { type, fencing }
    case 'arrived':
      return { type, sequence: toNumber(numbers[0]), frames: readBatch(rest) }
  }
}

function encodeHeader(
  type: number,
  fencing: bigint,
  ...numbers: readonly (bigint | number | undefined)[]
): Uint8Array {
  const view = new DataView(new ArrayBuffer(HEADER_BYTES))
  view.setUint8(0, type)
  for (const [index, number = 0] of [fencing, ...numbers].entries()) {
    view.setBigUint64(8 + 8 * index, BigInt(number), true)
  }
  return new Uint8Array(view.buffer)
}

interface Decoded<Type> {
  readonly type: Type
  readonly fencing: bigint
  readonly numbers: readonly [bigint, bigint, bigint]
  readonly rest: Uint8Array
}

function decode<Type extends string>(
  bytes: Uint8Array,
  types: Readonly<Record<Type, number>>,
): Decoded<Type> {
  if (bytes.length < HEADER_BYTES) {
    throw new GatewayMessageError(`a message of ${bytes.length} bytes is too short`)
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, HEADER_BYTES)
  const code = view.getUint8(0)
  const type = (Object.keys(types) as Type[]).find((name) => types[name] === code)
  if (type === undefined) throw new GatewayMessageError(`unknown message type ${code}`)
  const number = (index: number): bigint => view.getBigUint64(8 + 8 * index, true)
  return {
    type,
    fencing: number(0),
    numbers: [number(1), number(2), number(3)],
    rest: bytes.subarray(HEADER_BYTES),
  }
}

function toNumber(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER))
    throw new GatewayMessageError(`number ${value} is too large`)
  return Number(value)
}

function expectNothing({ length }: Uint8Array): void {
  if (length > 0) throw new GatewayMessageError(`a message has ${length} trailing bytes`)
}
