/** `poll_oneoff`, which is level-triggered. */
import { type Calls, CLOCK_MAX, ERRNO, fail, RIGHT, WAIT } from './abi.ts'
import { type CallContext, miss, originOf } from './call-context.ts'
import { SUBSCRIPTIONS_MAX } from './limits.ts'
import { TARGET } from './state.ts'
import { isInputOver, isOutputOver, roomOf } from './streams.ts'

const SUBSCRIPTION_BYTES = 48
const EVENT_BYTES = 32
const EVENT = { clock: 0, read: 1, write: 2 } as const
const ABSOLUTE_TIME = 1

/** The outcome of a subscription that is ready. */
interface Readiness {
  readonly errno?: number
  readonly size?: number
  readonly isHungUp?: boolean
}

export function pollCall(context: CallContext): Calls<'poll_oneoff'> {
  const { memory, state } = context
  return {
    poll_oneoff(listAt, eventsAt, count, resultAt) {
      if (count === 0 || count > SUBSCRIPTIONS_MAX) fail('inval')
      const list = memory.view(listAt, count * SUBSCRIPTION_BYTES)
      const events = memory.view(eventsAt, count * EVENT_BYTES)
      const result = memory.view(resultAt, 4)
      const ready: { readiness: Readiness; type: number; userData: bigint }[] = []
      for (let at = 0; at < list.byteLength; at += SUBSCRIPTION_BYTES) {
        const type = list.getUint8(at + 8)
        if (type > EVENT.write) fail('inval')
        const readiness =
          type === EVENT.clock
            ? pollClock(context, list, at)
            : pollDescriptor(context, list.getUint32(at + 16, true), type === EVENT.read)
        if (readiness) ready.push({ readiness, type, userData: list.getBigUint64(at, true) })
      }
      // Timeouts, room for output and hang-ups stay ready, so a loop over them would take no input.
      const hasInput = ready.some(({ type, readiness }) => type === EVENT.read && readiness.size)
      if (ready.length === 0 || (!hasInput && miss(context) === WAIT)) {
        state.pollStartNs ??= state.nowNs
        return WAIT
      }
      memory.bytes(eventsAt, ready.length * EVENT_BYTES).fill(0)
      for (const [index, { readiness, type, userData }] of ready.entries()) {
        const at = index * EVENT_BYTES
        events.setBigUint64(at, userData, true)
        events.setUint16(at + 8, readiness.errno ?? ERRNO.success, true)
        events.setUint8(at + 10, type)
        events.setUint32(at + 16, readiness.size ?? 0, true)
        events.setUint8(at + 24, readiness.isHungUp ? 1 : 0)
      }
      result.setUint32(0, ready.length, true)
      return ERRNO.success
    },
  }
}

/** Checks a timer. If it has not expired, it bounds the call's deadline. */
function pollClock(context: CallContext, list: DataView, at: number): Readiness | undefined {
  const { nowNs, pollStartNs = nowNs } = context.state
  const clock = list.getUint32(at + 16, true)
  if (clock > CLOCK_MAX) return { errno: ERRNO.inval }
  const baseNs = list.getUint8(at + 40) & ABSOLUTE_TIME ? originOf(context, clock) : pollStartNs
  const endNs = baseNs + list.getBigUint64(at + 24, true)
  if (endNs <= nowNs) return {}
  if (context.deadlineNs === undefined || endNs < context.deadlineNs) context.deadlineNs = endNs
  return undefined
}

function pollDescriptor(context: CallContext, fd: number, isRead: boolean): Readiness | undefined {
  const { files, state, streams } = context
  const descriptor = state.descriptors.get(fd)
  if (descriptor === undefined) return { errno: ERRNO.badf }
  const { target, id, rights, position } = descriptor
  if ((rights & (isRead ? RIGHT.read : RIGHT.write)) === 0) return { errno: ERRNO.notcapable }
  if (target === TARGET.listener) {
    return isRead && state.backlog.length > 0 ? { size: state.backlog.length } : undefined
  }
  if (target !== TARGET.stream) {
    return { size: isRead ? Math.max(0, files.inode(id).content.size - position) : 0 }
  }
  const stream = streams.get(id)
  const size = isRead ? stream.input.size : roomOf(stream)
  // Programs stop reading at a hang-up, so it is reported only after the last byte.
  const isHungUp = isRead ? size === 0 && isInputOver(stream) : isOutputOver(stream)
  return size > 0 || isHungUp ? { size, isHungUp } : undefined
}
