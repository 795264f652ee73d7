import { type BlockVolume, CodedError } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { ALLOCATION_ID } from './core/handshake.ts'
import type { Refusal, Request } from './core/requests.ts'
import type { ServedVolume } from './served-volume.ts'
import {
  COMMAND_FLAGS,
  COMMANDS,
  encodeBlockStatus,
  encodeError,
  encodeEmptyReply,
  encodeSimpleReply,
  type ErrorName,
  readHeaderBytes,
  setReadHeader,
  STATES,
  type StatusExtent,
} from './wire.ts'

/** The NBD error for each volume error. All others become `EIO`. */
const ERRORS: ReadonlyMap<string, ErrorName> = new Map([
  ['ERR_VOLUME_FULL', 'ENOSPC'],
  ['ERR_VOLUME_FENCED', 'EPERM'],
  ['ERR_VOLUME_READ_ONLY', 'EPERM'],
  ['ERR_VOLUME_CLOSED', 'ESHUTDOWN'],
])

/** Executes a request and returns the encoded reply, which may be an error reply. Never rejects. */
export async function executeRequest(
  request: Request,
  served: ServedVolume,
  isStructured: boolean,
): Promise<Uint8Array> {
  const { cookie, refusal } = request
  if (refusal !== undefined) return failed(request, refusal, isStructured)
  try {
    await served.enter()
    try {
      if (request.command === COMMANDS.READ) return await read(request, served, isStructured)
      if (request.command === COMMANDS.BLOCK_STATUS) return await blockStatus(request, served)
      await change(request, served)
      return encodeSimpleReply(cookie)
    } finally {
      served.leave()
    }
  } catch (cause) {
    const message = messageOf(cause)
    const code = cause instanceof CodedError ? cause.code : ''
    return failed(request, { error: ERRORS.get(code) ?? 'EIO', message }, isStructured)
  }
}

function failed({ cookie }: Request, { error, message }: Refusal, isStructured: boolean) {
  if (!isStructured) return encodeSimpleReply(cookie, error)
  return encodeError(cookie, error, message.slice(0, MESSAGE_LENGTH_MAX))
}

/** The longest error message. The protocol allows 4,096 bytes, and a UTF-16 unit takes up to 3. */
const MESSAGE_LENGTH_MAX = 1_000

async function read(
  request: Request,
  { bytes }: ServedVolume,
  isStructured: boolean,
): Promise<Uint8Array> {
  const { length, offset, cookie } = request
  if (length === 0 && isStructured) return encodeEmptyReply(cookie)
  const headerBytes = readHeaderBytes(isStructured)
  const reply = Buffer.allocUnsafeSlow(headerBytes + length)
  setReadHeader(reply, request, isStructured)
  await bytes.read(offset, reply.subarray(headerBytes))
  return reply
}

async function change(request: Request, { volume, bytes }: ServedVolume): Promise<void> {
  const { command, flags, offset, length, payload } = request
  const fua = (flags & COMMAND_FLAGS.FUA) !== 0
  switch (command) {
    case COMMANDS.WRITE:
      if (payload !== undefined) await bytes.write(offset, payload, { fua })
      return
    case COMMANDS.WRITE_ZEROES: {
      const unmap = (flags & COMMAND_FLAGS.NO_HOLE) === 0
      await bytes.writeZeroes(offset, length, { fua, unmap })
      return
    }
    case COMMANDS.TRIM:
      await bytes.discard(offset, length)
      if (fua) await volume.flush()
      return
    case COMMANDS.FLUSH:
      await volume.flush()
      return
    case COMMANDS.CACHE: // only a hint, which BlockVolume does not support
  }
}

const stateOf = (kind: Awaited<ReturnType<BlockVolume['extents']>>[number]['kind']): number =>
  kind === 'data' ? 0 : kind === 'zero' ? STATES.ZERO : STATES.HOLE | STATES.ZERO

async function blockStatus(request: Request, { bytes }: ServedVolume): Promise<Uint8Array> {
  const extents: StatusExtent[] = []
  for (const { length, kind } of await bytes.extents(request.offset, request.length)) {
    extents.push({ length, state: stateOf(kind) })
  }
  const isOne = (request.flags & COMMAND_FLAGS.REQ_ONE) !== 0
  return encodeBlockStatus(request.cookie, ALLOCATION_ID, isOne ? extents.slice(0, 1) : extents)
}
