/** The calls on the standard streams, the listening socket and connections. */
import { FIRST_CONNECTION, WINDOW_BYTES } from '../../constants.ts'
import { type Calls, ERRNO, fail, FD_FLAG, FILE_TYPE, RIGHT, SOCKET_RIGHTS, WAIT } from './abi.ts'
import { type CallContext, miss } from './call-context.ts'
import { checkRights } from './descriptors.ts'
import { scatter, sizeOf } from './guest-memory.ts'
import { type Descriptor, type Stream, TARGET } from './state.ts'
import { isInputOver, isOutputOver } from './streams.ts'

const RECEIVE = { peek: 1, waitAll: 2, all: 3 } as const
const SHUTDOWN = { read: 1, write: 2, both: 3 } as const

type Name = 'fd_read' | 'fd_write' | `sock_${'accept' | 'recv' | 'send' | 'shutdown'}`
/** The address and length of an array of `iovec`, and the address for the transferred size. */
type Transfer = readonly [at: number, count: number, resultAt: number]

export function streamCalls(context: CallContext): Calls<Name> {
  const { descriptors, memory, state, streams } = context
  const socket = (fd: number): Descriptor => {
    const descriptor = descriptors.get(fd)
    return descriptors.typeOf(descriptor) === FILE_TYPE.socket ? descriptor : fail('notsock')
  }
  return {
    fd_read: (fd, ...transfer) => receive(context, descriptors.get(fd), transfer, 0),
    fd_write: (fd, ...transfer) => send(context, descriptors.get(fd), transfer),
    sock_recv(fd, at, count, flags, resultAt, resultFlagsAt) {
      if (flags > RECEIVE.all) fail('inval')
      const resultFlags = memory.view(resultFlagsAt, 2)
      const errno = receive(context, socket(fd), [at, count, resultAt], flags)
      if (errno === ERRNO.success) resultFlags.setUint16(0, 0)
      return errno
    },
    sock_send: (fd, at, count, _flags, resultAt) =>
      send(context, socket(fd), [at, count, resultAt]),
    sock_accept(fd, flags, resultAt) {
      const listener = socket(fd)
      if (listener.target !== TARGET.listener || (flags & ~FD_FLAG.nonblock) !== 0) fail('inval')
      checkRights(listener, RIGHT.accept)
      const result = memory.view(resultAt, 4)
      descriptors.checkRoom()
      const id = state.backlog.shift()
      if (id === undefined) return isBlocking(listener) ? WAIT : miss(context)
      const rights = SOCKET_RIGHTS & listener.inheritedRights
      result.setUint32(0, descriptors.add({ target: TARGET.stream, id, flags, rights }), true)
      return ERRNO.success
    },
    sock_shutdown(fd, how) {
      const stream = streamOf(context, socket(fd), RIGHT.shutdown)
      if (how === 0 || how > SHUTDOWN.both) fail('inval')
      if (how & SHUTDOWN.read) streams.endInput(stream)
      if (how & SHUTDOWN.write) streams.endOutput(stream)
    },
  }
}

function isBlocking({ flags }: Descriptor): boolean {
  return (flags & FD_FLAG.nonblock) === 0
}

function streamOf({ streams }: CallContext, descriptor: Descriptor, rights: number): Stream {
  if (descriptor.target === TARGET.listener) fail('notconn')
  checkRights(descriptor, rights)
  return streams.get(descriptor.id)
}

function receive(
  context: CallContext,
  descriptor: Descriptor,
  [at, count, resultAt]: Transfer,
  flags: number,
): number {
  const { memory, state, streams } = context
  const stream = streamOf(context, descriptor, RIGHT.read)
  const [vectors, result] = [memory.vectors(at, count), memory.view(resultAt, 4)]
  const waitsForAll = (flags & RECEIVE.waitAll) !== 0 && isBlocking(descriptor)
  const peeks = (flags & RECEIVE.peek) !== 0
  // A peek leaves the input unread, so no more than a window can arrive.
  const sizeMin = Math.min(sizeOf(vectors), waitsForAll ? (peeks ? WINDOW_BYTES : Infinity) : 1)
  const mustWait = state.partialBytes + stream.input.size < sizeMin && !isInputOver(stream)
  if (mustWait && (peeks || !waitsForAll)) return isBlocking(descriptor) ? WAIT : miss(context)
  const size = scatter(stream.input.bytes, remainderOf(vectors, state.partialBytes))
  if (!peeks) streams.consume(stream, size)
  state.partialBytes += size
  if (mustWait) return WAIT
  const isAborted = stream.id >= FIRST_CONNECTION && !stream.isInputEnded
  if (state.partialBytes === 0 && sizeMin > 0 && isAborted) return ERRNO.connreset
  result.setUint32(0, state.partialBytes, true)
  return ERRNO.success
}

/** A blocking write ends only when all is written, because many programs ignore short writes. */
function send(
  context: CallContext,
  descriptor: Descriptor,
  [at, count, resultAt]: Transfer,
): number {
  const { memory, state, streams } = context
  const stream = streamOf(context, descriptor, RIGHT.write)
  const [vectors, result] = [memory.vectors(at, count), memory.view(resultAt, 4)]
  if (!isOutputOver(stream)) {
    for (const vector of remainderOf(vectors, state.partialBytes)) {
      state.partialBytes += streams.write(stream, vector)
    }
    if (state.partialBytes < sizeOf(vectors)) {
      if (isBlocking(descriptor)) return WAIT
      if (state.partialBytes === 0) return miss(context)
    }
  } else if (state.partialBytes === 0) return ERRNO.pipe
  result.setUint32(0, state.partialBytes, true)
  return ERRNO.success
}

/** Returns the buffers without their first `size` bytes. */
function remainderOf(vectors: Uint8Array[], size: number): Uint8Array[] {
  if (size === 0) return vectors
  let left = size
  return vectors.map((vector) => {
    const rest = vector.subarray(left)
    left -= vector.length - rest.length
    return rest
  })
}
