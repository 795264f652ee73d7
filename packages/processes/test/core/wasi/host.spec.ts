import { expect, it } from 'vitest'
import { FILE_TYPE, RIGHT } from '../../../src/core/wasi/abi.ts'
import { BUFFER, Guest, LISTENER, RESULT, ROOT } from './guest.ts'

it('passes the arguments, and names the listener in the environment', () => {
  const guest = new Guest({ args: ['a', 'é'], env: ['X=1'] })
  expect([guest.must('args_sizes_get', RESULT, 4), guest.memory[4]]).toEqual([2, 5])
  guest.must('args_get', RESULT, BUFFER)
  expect([guest.text(5), guest.memory.readUInt32LE(4)]).toEqual(['a\0é\0', BUFFER + 2])
  guest.must('environ_get', RESULT, BUFFER)
  expect(guest.text(guest.must('environ_sizes_get', 4, RESULT))).toBe(
    'X=1\0LISTEN_FD=3\0LISTEN_FDS=1\0',
  )
})

it('lets a scan of the preopens pass the listener and find the root', () => {
  const guest = new Guest()
  expect([LISTENER, ROOT].map((fd) => guest.must('fd_prestat_get', fd, RESULT))).toEqual([1, 0])
  expect(guest.call('fd_prestat_get', ROOT + 1, RESULT)).toBe('badf')
  const plain = new Guest({ listens: false })
  plain.must('fd_prestat_dir_name', 3, BUFFER, 1)
  expect([plain.text(1), plain.must('environ_sizes_get', RESULT, 4)]).toEqual(['/', 0])
})

it('presents only the standard outputs as terminals', () => {
  const guest = new Guest()
  const { unknown, terminal, socket, directory } = FILE_TYPE
  expect([ROOT, LISTENER, 0, 1, 2].map((fd) => guest.must('fd_fdstat_get', fd, RESULT))).toEqual([
    directory,
    socket,
    unknown,
    terminal,
    terminal,
  ])
  expect(guest.memory.readUInt32LE(8) & (RIGHT.seek | RIGHT.tell)).toBe(0)
  guest.must('fd_filestat_get', LISTENER, RESULT)
  expect(guest.memory[16]).toBe(socket)
})

it('advances the clock at each reading and event, and never back', () => {
  const guest = new Guest()
  const read = (clock: number): number => guest.must('clock_time_get', clock, 0, RESULT)
  expect([read(0), read(1), read(2), guest.must('clock_res_get', 0, RESULT)]).toEqual([
    1e9 + 1000,
    1e9 + 2000,
    3000,
    1000,
  ])
  for (const atMs of [2000, 1500]) guest.apply({ type: 'end', stream: 99 }, atMs)
  expect([read(0), guest.call('clock_time_get', 4, 0, RESULT)]).toEqual([2e9 + 1000, 'inval'])
})
