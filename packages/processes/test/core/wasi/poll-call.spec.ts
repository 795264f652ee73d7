import { expect, it } from 'vitest'
import { WINDOW_BYTES } from '../../../src/constants.ts'
import { ERRNO } from '../../../src/core/wasi/abi.ts'
import { MISSES_MAX, SUBSCRIPTIONS_MAX } from '../../../src/core/wasi/limits.ts'
import { BUFFER, Guest, LISTENER, RESULT } from './guest.ts'

const [CLOCK, READ, WRITE] = [0, 1, 2]
type Subscription = [type: number, id: number, timeoutNs?: number, flags?: number]

/** Returns the errno, or for each event its subscription's index, errno, size and flags. */
function poll(guest: Guest, ...list: Subscription[]): string | number[][] {
  const { memory } = guest
  for (const [index, [type, id, timeoutNs = 0, flags = 0]] of list.entries()) {
    for (const [word, value] of [index, type, id, timeoutNs, 0, flags].entries()) {
      memory.writeBigUInt64LE(BigInt(value), BUFFER + 48 * index + 8 * word)
    }
  }
  const errno = guest.call('poll_oneoff', BUFFER, BUFFER, list.length, RESULT)
  if (errno !== 'success') return errno
  return Array.from({ length: guest.result }, (_, index) =>
    [0, 8, 16, 24].map((at) => memory.readUInt16LE(BUFFER + 32 * index + at)),
  )
}

it('counts a timeout from the start of the call, and rounds the deadline up', () => {
  const guest = new Guest()
  const timers: Subscription[] = [
    [CLOCK, 0, 1.015e9, 1],
    [CLOCK, 1, 9.5e6],
  ]
  expect(poll(guest, ...timers)).toBe('wait')
  guest.apply({ type: 'time' }, 1009)
  expect([poll(guest, ...timers), guest.host.deadlineMs]).toEqual(['wait', 1010])
  guest.apply({ type: 'time' }, 1010)
  expect(poll(guest, ...timers)).toEqual([[1, 0, 0, 0]])
  expect([poll(guest, ...timers), guest.host.deadlineMs]).toEqual(['wait', 1015])
})

it('reports connections, input and room, and a hang-up only after the input', () => {
  const guest = new Guest()
  const list: Subscription[] = [
    [READ, LISTENER],
    [READ, 0],
    [WRITE, 1],
  ]
  guest.write(1, WINDOW_BYTES)
  expect([poll(guest, ...list), guest.host.deadlineMs]).toEqual(['wait', undefined])
  guest.apply({ type: 'connect', stream: 3 })
  guest.feed(0, 'ab')
  guest.apply({ type: 'end', stream: 0 })
  guest.apply({ type: 'delivered', stream: 1, offset: 5 })
  expect(poll(guest, ...list)).toEqual([
    [0, 0, 1, 0],
    [1, 0, 2, 0],
    [2, 0, 5, 0],
  ])
  guest.read(0)
  expect(poll(guest, [READ, 0])).toEqual([[0, 0, 0, 1]])
})

it('reports files and bad subscriptions at once', () => {
  const guest = new Guest({ files: [{ path: '/f', bytes: Buffer.from('abc') }] })
  expect(poll(guest, [READ, guest.open('f')], [READ, 99], [WRITE, 0], [CLOCK, 4])).toEqual([
    [0, 0, 3, 0],
    [1, ERRNO.badf, 0, 0],
    [2, ERRNO.notcapable, 0, 0],
    [3, ERRNO.inval, 0, 0],
  ])
  const most = Array<Subscription>(SUBSCRIPTIONS_MAX).fill([READ, 0])
  expect([
    poll(guest),
    poll(guest, [3, 0]),
    poll(guest, ...most),
    poll(guest, ...most, [READ, 0]),
  ]).toEqual(['inval', 'inval', 'wait', 'inval'])
})

it.each<[string, Subscription]>([
  ['without a timeout', [CLOCK, 1]],
  ['for room that it always has', [WRITE, 1]],
])('makes a program that polls %s take an input', (_, ready) => {
  const guest = new Guest()
  const answers = Array.from({ length: MISSES_MAX + 1 }, () => poll(guest, [READ, 0], ready))
  expect(answers.indexOf('wait')).toBe(MISSES_MAX)
})
