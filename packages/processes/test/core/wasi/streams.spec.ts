import { expect, it } from 'vitest'
import { WINDOW_BYTES } from '../../../src/constants.ts'
import { FD_FLAG } from '../../../src/core/wasi/abi.ts'
import { MISSES_MAX, STREAMS_MAX } from '../../../src/core/wasi/limits.ts'
import { Guest, LISTENER, RESULT } from './guest.ts'

it('reads what has arrived, and then the end', () => {
  const guest = new Guest()
  expect([guest.read(0), guest.read(0, 0), guest.read(1), guest.read(LISTENER)]).toEqual([
    '<wait>',
    '',
    '<notcapable>',
    '<notconn>',
  ])
  guest.feed(0, 'abc')
  guest.apply({ type: 'end', stream: 0 })
  expect([guest.read(0, 2), guest.read(0), guest.read(0)]).toEqual(['ab', 'c', ''])
  expect(guest.outputs).toEqual([2, 3].map((offset) => ({ type: 'read', stream: 0, offset })))
})

it('completes a blocking write over several windows, and shortens a non-blocking one', () => {
  const guest = new Guest()
  guest.apply({ type: 'delivered', stream: 1, offset: 99 })
  const text = `${'x'.repeat(WINDOW_BYTES)}end`
  expect([guest.write(1, text), guest.write(1, text)]).toEqual(['wait', 'wait'])
  for (const offset of [5, 1]) guest.apply({ type: 'delivered', stream: 1, offset })
  expect(guest.write(1, text)).toBe(text.length)
  expect(guest.outputs.slice(1)).toEqual([
    { type: 'data', stream: 1, offset: WINDOW_BYTES, bytes: Buffer.from('end') },
  ])
  guest.must('fd_fdstat_set_flags', 1, FD_FLAG.nonblock)
  expect([guest.write(1, 9), guest.write(1, 9)]).toEqual([2, 'again'])
})

it('peeks, and waits for a full buffer', () => {
  const guest = new Guest()
  const fd = guest.accept(7)
  const receive = (flags: number): string =>
    guest.call('sock_recv', fd, ...guest.vector(4), flags, RESULT, 8)
  guest.feed(7, 'ab')
  expect([receive(1), guest.result, receive(3), receive(2)]).toEqual(['success', 2, 'wait', 'wait'])
  guest.feed(7, 'cde')
  expect([receive(2), guest.text(guest.result), guest.read(fd)]).toEqual(['success', 'abcd', 'e'])
})

it('shuts down each direction, and discards later input', () => {
  const guest = new Guest()
  const fd = guest.accept(7)
  guest.must('sock_send', fd, ...guest.vector('hi'), 0, RESULT)
  guest.must('sock_shutdown', fd, 2)
  guest.feed(7, 'ab')
  expect([guest.write(fd, 1), guest.read(fd, 1), guest.call('sock_shutdown', 1, 2)]).toEqual([
    'pipe',
    'a',
    'notsock',
  ])
  guest.must('sock_shutdown', fd, 1)
  guest.must('fd_close', fd)
  guest.feed(7, 'c')
  expect(guest.outputs).toMatchObject([
    { type: 'data' },
    { type: 'end', offset: 2 },
    { offset: 1 },
    { offset: 2 },
    { type: 'closed' },
    { type: 'read', offset: 3 },
  ])
  guest.apply({ type: 'reset', stream: 7 })
  expect(guest.host.state.streams.has(7)).toBe(false)
})

it('gives the remaining input of a reset connection, and no outputs', () => {
  const guest = new Guest()
  const fd = guest.accept(7)
  guest.feed(7, 'ab')
  guest.apply({ type: 'reset', stream: 7 })
  expect([guest.read(fd), guest.read(fd), guest.write(fd, 1)]).toEqual([
    'ab',
    '<connreset>',
    'pipe',
  ])
  guest.must('fd_close', fd)
  guest.feed(7, 'late')
  expect([guest.outputs, guest.host.state.streams.has(7)]).toEqual([[], false])
})

it('closes connections beyond the limit, and all once the listener is closed', () => {
  const guest = new Guest()
  expect(guest.call('sock_accept', LISTENER, 0, RESULT)).toBe('wait')
  for (let stream = 3; stream <= STREAMS_MAX; stream++) guest.apply({ type: 'connect', stream })
  expect(guest.outputs).toMatchObject([{ type: 'end' }, { type: 'closed', stream: STREAMS_MAX }])
  guest.must('fd_close', LISTENER)
  expect(guest.outputs).toHaveLength(2 * (STREAMS_MAX - 2))
})

it('makes a program that only polls take an input', () => {
  const guest = new Guest()
  const fd = guest.accept(7, FD_FLAG.nonblock)
  const answers = Array.from({ length: MISSES_MAX + 1 }, () => guest.read(fd))
  expect([answers.indexOf('<wait>'), guest.host.deadlineMs]).toEqual([MISSES_MAX, 1010])
  guest.apply({ type: 'time' })
  expect(guest.read(fd)).toBe('<again>')
})

it("repeats a connection's undelivered output, and the standard output's last window", () => {
  const guest = new Guest()
  const [fd] = [guest.accept(7), guest.accept(8)]
  guest.write(1, WINDOW_BYTES)
  guest.write(fd, 'abc')
  guest.feed(7, 'x')
  for (const stream of [1, 7]) guest.apply({ type: 'delivered', stream, offset: 2 })
  guest.write(1, 1)
  guest.must('fd_close', fd)
  guest.apply({ type: 'reset', stream: 8 })
  const { host, outputs } = new Guest({}, guest.host.state)
  host.repeatOutputs()
  expect(outputs[2]).toMatchObject({ type: 'data', stream: 1, offset: 1 })
  expect(outputs.slice(6)).toEqual([
    { type: 'data', stream: 7, offset: 2, bytes: Buffer.from('c') },
    { type: 'read', stream: 7, offset: 1 },
    { type: 'end', stream: 7, offset: 3 },
    { type: 'closed', stream: 7 },
  ])
})
